"""What the tests of backups store, and how they compare two clusters."""

import hashlib
import random

from support.api import Json
from support.world import World

CUSTOMER = {"SSECustomerAlgorithm": "AES256", "SSECustomerKey": b"k" * 32}
LARGE = random.Random(1).randbytes(2_500_000)


def plain(answer: Json) -> Json:
    return {name: value for name, value in answer.items() if name != "ResponseMetadata"}


def content(world: World, bucket: str, access: bool = True) -> list[Json]:
    """All that S3 tells of all versions."""
    s3 = world.s3()
    listing = s3.list_object_versions(Bucket=bucket)
    for version in listing.get("Versions", []):
        name = {"Bucket": bucket, "Key": version["Key"], "VersionId": version["VersionId"]}
        got = s3.get_object(**name, ChecksumMode="ENABLED", **(CUSTOMER if "customer" in version["Key"] else {}))
        version["expires"] = got["ResponseMetadata"]["HTTPHeaders"].get("x-drumlin-expires")
        version.update(plain(got), Body=hashlib.sha256(got["Body"].read()).hexdigest())
        version["tags"] = s3.get_object_tagging(**name)["TagSet"]
        version["acl"] = access and s3.get_object_acl(**name)["Grants"]
    return listing.get("Versions", []) + listing.get("DeleteMarkers", [])
