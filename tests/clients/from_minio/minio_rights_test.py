"""An import gains nothing: random requests under random policies, to a real MinIO and then to Drumlin.

    minio_rights_test.py [--full] [--seed N]...      # --full: 10,000 requests under 200 policies
"""

import argparse
import collections
import contextlib
import http.client
import json
import re
import sys
import unittest
import urllib.parse
import zipfile

import botocore.auth
import botocore.awsrequest
import botocore.credentials
from support.from_minio import FromMinio
from support.minio import MC, MINIO, Json, skip_without
from support.random_iam import BUCKETS, OBJECTS, RETAGGED, SECRET, VERSIONED, RandomIam, Request
from support.world import REGION

# The requests that a reported loss can explain. The first row that matches counts.
EXPLAINS = [
    ("refuses listings of versions", "ListBucketVersions"),
    ("refuses copies of objects with tags", "CopyObject"),
    ("refuses writes and copies with tags", "PutObject|CopyObject|CreateMultipartUpload"),
    ("hides all buckets", "ListBuckets .*"),
    ("s3:GetObject(Version)?Acl", "GetObjectAcl"),
    (" in a copy", "CopyObject"),
    ("s3:max-keys.* for s3:ListBucketVersions", "ListBucketVersions"),
    ("s3:max-keys.* for s3:ListBucket", "ListBucket|HeadBucket|ListBuckets .*|ListBucketVersions"),
    (" for s3:GetObject(Version)?Tagging", "GetObjectTagging|CopyObject"),
    (" for s3:GetObject(Version)?\\b", "GetObject.*|CopyObject"),
    (" for s3:DeleteObject(Version)?Tagging", "DeleteObjectTagging"),
    (" for s3:ListBucketMultipartUploads", "ListBucketMultipartUploads"),
    (" for s3:CreateBucket", "CreateBucket"),
    (" for s3:", "none of these requests"),
    ("condition|variable|of the action", ".*"),
]


class Endpoint:
    """Signs by hand, because an SDK would add headers and take most of the time."""

    def __init__(self, url: str) -> None:
        self.url = url
        self.connection = http.client.HTTPConnection(urllib.parse.urlsplit(url).netloc, timeout=120)
        self.last_answer = ""

    def close(self) -> None:
        self.connection.close()

    def send(self, key: str, request: Request) -> tuple[int, str]:
        signed = botocore.awsrequest.AWSRequest(request.method, self.url + request.target(), request.headers,
                                                request.body)
        signer = botocore.auth.S3SigV4QueryAuth if request.presigned else botocore.auth.S3SigV4Auth
        signer(botocore.credentials.Credentials(key, SECRET), "s3", REGION).add_auth(signed)
        for may_be_closed in (True, False):
            try:
                self.connection.request(request.method, signed.url.removeprefix(self.url), request.body,
                                        dict(signed.headers))
                response = self.connection.getresponse()
                break
            except ConnectionError:
                self.close()
                if not may_be_closed:
                    raise
        return response.status, response.read().decode()

    def allows(self, key: str, request: Request) -> bool:
        status, body = self.send(key, request)
        self.last_answer = f"{status} {body[:300]!r}"
        assert status < 500 and "SignatureDoesNotMatch" not in body, (self.url, request, status, body)
        if request.kind.startswith("ListBuckets"):
            return f"<Name>{request.kind.split()[1]}</Name>" in body
        # DeleteObjects reports a refusal in its body.
        return status != 403 and not (status == 200 and "<Error>" in body)


class Rights(FromMinio):
    SEED, POLICIES, REQUESTS = 1, 50, 2500

    def fill(self) -> dict[str, str]:
        versions = {}
        for bucket in BUCKETS:
            self.source.create_bucket(Bucket=bucket)
            if bucket == VERSIONED:
                self.source.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
            for key, tags in {**OBJECTS, RETAGGED: ""}.items():
                made = self.source.put_object(Bucket=bucket, Key=key, **({"Tagging": tags} if tags else {}))
                if bucket == VERSIONED:
                    versions[key] = made.get("VersionId", "null")
        return versions

    def load(self, iam: RandomIam) -> None:
        with zipfile.ZipFile(self.directory / "drawn.zip", "w") as archive:
            for name, content in iam.files().items():
                archive.writestr("iam-assets/" + name, json.dumps(content))
        self.admin("cluster", "iam", "import", "s", "drawn.zip")
        for group in iam.disabled_groups:
            self.admin("group", "disable", "s", group)
        for key in iam.disabled_accounts:
            self.admin("user", "svcacct", "disable", "s", key)
        self.export()

        def with_not_action(policies: Json) -> Json:
            self.assertLessEqual(set(iam.policies), set(policies))
            for policy in policies.values():
                iam.use_not_action(policy)
            return policies

        def checked(accounts: Json) -> Json:
            self.assertEqual(set(accounts), set(iam.accounts))
            return accounts

        self.edit_export("policies.json", with_not_action)
        self.edit_export("svcaccts.json", checked)

    def test_no_request_gains_a_right_and_each_lost_one_is_reported(self) -> None:
        versions = self.fill()
        iam = RandomIam(self.SEED, self.POLICIES)
        self.load(iam)
        process = self.start("--iam", "iam.zip")
        output = process.communicate()[0]
        reports = re.findall(r"not copied: of the (\w+ \w+): (.*)", output)
        self.assertIn("verified", output)
        old, new = (self.enterContext(contextlib.closing(Endpoint(url)))
                    for url in (self.minio.url, self.world.nodes[0].s3))

        def is_reported(key: str, request: Request) -> bool:
            holders = iam.holders_of(key)
            return any(re.fullmatch(next((kinds for words, kinds in EXPLAINS if re.search(words, what)), ""),
                                    request.kind) for holder, what in reports if holder in holders)

        def could_list(key: str, request: Request) -> bool:
            """Who may list a key is told that it is missing, as at AWS."""
            return request.kind == "GetObject missing" and any(
                old.allows(key, Request("ListBucket", "GET", request.bucket, "", query, request.headers, b"",
                                        request.presigned)) for query in ({}, {"prefix": request.key}))

        counts: collections.Counter[str] = collections.Counter()
        wrong = []
        for _ in range(self.REQUESTS):
            key, request = iam.request(versions)
            before, after = old.allows(key, request), new.allows(key, request)
            if before == after or (after and could_list(key, request)):
                verdict = "allowed" if before else "refused"
            else:
                verdict = "gained" if after else "lost" if is_reported(key, request) else "lost in silence"
            counts[verdict] += 1
            if verdict in ("gained", "lost in silence"):
                policies = [iam.policies.get(name.split()[1]) or iam.accounts.get(name.split()[1]) or name
                            for name in sorted(iam.holders_of(key))]
                wrong.append(f"{verdict}: {key} {request}\n  {old.last_answer}\n  {new.last_answer}\n  "
                             + json.dumps(policies))
        print(f"seed {self.SEED}: {dict(counts)}", file=sys.stderr)
        if wrong:
            self.fail("\n".join(wrong[:200]))
        self.assertEqual(process.returncode, 1 if reports else 0, output)
        # Otherwise a server that refuses everything, with a report, would pass.
        self.assertGreater(min(counts["allowed"], counts["refused"]), self.REQUESTS // 5)
        self.assertLess(counts["lost"], self.REQUESTS // 12)


def main() -> None:
    skip_without(MINIO, MC)
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--full", action="store_true")
    parser.add_argument("--seed", type=int, action="append")
    parser.add_argument("-v", "--verbose", action="store_true")
    arguments = parser.parse_args()
    size = {"POLICIES": 200, "REQUESTS": 10_000} if arguments.full else {}
    cases = [type(f"Seed{seed}", (Rights,), {"SEED": seed, **size}) for seed in arguments.seed or [Rights.SEED]]
    suite = unittest.TestSuite(map(unittest.defaultTestLoader.loadTestsFromTestCase, cases))
    sys.exit(not unittest.TextTestRunner(verbosity=1 + arguments.verbose).run(suite).wasSuccessful())


if __name__ == "__main__":
    main()
