"""Two sites that may both write, with remotes and tiers."""

import json
import os
import random
import shutil

from support.api import Json
from support.remotes import MIB, Client, versioned_bucket, wait_for
from support.sites import WithSites, two_sites
from support.world import REGION, World, new_client

TIERS = {"lifecycle.day_ms": "2000", "tiers.delete_delay_ms": "2000", "timers.reader_patience_ms": "500",
         "timers.leftovers_ms": "500"}
REPLICATION = """<ReplicationConfiguration><Role></Role><Rule><Status>Enabled</Status><Priority>1</Priority>
<Filter><Prefix></Prefix></Filter><DeleteMarkerReplication><Status>Enabled</Status></DeleteMarkerReplication>
<DeleteReplication><Status>Enabled</Status></DeleteReplication>
<Destination><Bucket>arn:aws:s3:::far</Bucket></Destination></Rule></ReplicationConfiguration>"""


def content(seed: object, size: int = 3 * MIB) -> bytes:
    return random.Random(str(seed)).randbytes(size)


def erase_all(s3: Client, bucket: str) -> None:
    listed = s3.list_object_versions(Bucket=bucket)
    for each in listed.get("Versions", []) + listed.get("DeleteMarkers", []):
        s3.delete_object(Bucket=bucket, Key=each["Key"], VersionId=each["VersionId"])


class WithForks(WithSites):
    def admin(self, world: World, *words: str) -> str:
        return self.succeeded(self.drumlin(world, "admin", *words))

    def further_cluster(self, shares_keys: bool = False) -> World:
        world = World(1, {"cluster.shards": "16", "site.cut_ms": "200"}, False)
        if shares_keys:
            two_sites.share_keys(self.first.cluster, world.cluster)
        return self.enterContext(world)

    def add_remote(self, at: World, group: str, name: str, server: World, bucket: str) -> None:
        keys = server.cluster.keys
        self.admin(at, group, "add", name, f"{server.nodes[0].s3}/{bucket}", f"--access-key={keys['access_key']}",
                   f"--secret-key={keys['secret_key']}")

    def remote(self, world: World, name: str) -> Json:
        return self.api(world, 200, "GET", f"/v1/remotes/{name}")

    def replicate_to(self, far: World, at: World | None = None, source: str = "source", to: str = "copies") -> None:
        self.add_remote(at or self.first, "remote", "far", far, to)
        self.api(at or self.first, 200, "PUT", f"/v1/s3/{source}?replication", REPLICATION.encode())

    def start_with_destination(self) -> World:
        self.start(settings={"notifications.retry_ms": "50"})
        far = self.further_cluster()
        versioned_bucket(self.first.s3(), "source")
        versioned_bucket(far.s3(), "copies")
        self.replicate_to(far)
        return far

    def await_copies(self, world: World) -> None:
        def is_done() -> bool:
            state = self.remote(world, "far")
            return state["backlog"] == 0 and not any(each["scanning"] for each in state["buckets"])

        wait_for("the destination has all changes", is_done)

    def start_node(self, world: World) -> None:
        """Without waiting for readiness, which a fenced site never has."""
        world.nodes[0].start()
        wait_for("the node answers", lambda: self.status(world))

    @staticmethod
    def copy_directories(world: World) -> None:
        world.cluster.stop()
        for node in world.nodes:
            shutil.copytree(node.data, node.data + ".old")
        world.cluster.start()

    def start_from_copies(self, world: World) -> None:
        world.cluster.stop()
        for node in world.nodes:
            shutil.rmtree(node.data)
            os.rename(node.data + ".old", node.data)
            node.start()
        wait_for("the cluster answers", lambda: self.status(world))

    def await_role(self, world: World, role: str) -> None:
        wait_for(f"the role is {role}", lambda: self.status(world).get("role") == role)

    def create_user(self, name: str) -> Json:
        self.admin(self.first, "users", "create", name)
        return dict(json.loads(self.admin(self.first, "keys", "create", name, "--json")))

    @staticmethod
    def client_of(world: World, key: Json) -> Client:
        return new_client("s3", endpoint_url=world.nodes[0].s3, aws_access_key_id=key["access_key"],
                          aws_secret_access_key=key["secret_key"], region_name=REGION)


class WithTier(WithForks):
    def start_with_tier(self, settings: dict[str, str] | None = None) -> None:
        self.start(settings=settings or TIERS)
        self.server = self.further_cluster()
        self.first.s3().create_bucket(Bucket="data")
        self.add_tier("OLD")

    def add_tier(self, name: str) -> None:
        self.server.s3().create_bucket(Bucket=name.lower())
        self.add_remote(self.first, "tier", name, self.server, name.lower())

    def move_to(self, tier: str) -> None:
        self.first.s3().put_bucket_lifecycle_configuration(Bucket="data", LifecycleConfiguration={"Rules": [
            {"Status": "Enabled", "Filter": {}, "Transitions": [{"Days": 0, "StorageClass": tier}]}]})

    def await_stored(self, world: World, tier: str, bodies: int) -> None:
        wait_for(f"{tier} stores {bodies} bodies", lambda: self.remote(world, tier)["tier"]["bodies"] == bodies)
