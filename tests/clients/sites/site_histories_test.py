"""Random switches, promotions, detachments and restores of real clusters, beside a tier and a destination.

After each, every living cluster reads all its objects, and the destination has the owner's current ones.
DRUMLIN_SITE_SEED and DRUMLIN_SITE_STEPS choose another history, or a longer one.
"""

import contextlib
import dataclasses
import os
import random
import sys
import unittest

import botocore.exceptions
from support.remotes import Client, keys_in, read, versioned_bucket, wait_for
from support.site_forks import TIERS, WithForks, content
from support.sites import two_sites
from support.world import World

SEED = int(os.environ.pop("DRUMLIN_SITE_SEED", "1"))
STEPS = int(os.environ.pop("DRUMLIN_SITE_STEPS", "5"))
SETTINGS = {"cluster.shards": "4", "site.cut_ms": "200", "notifications.retry_ms": "50", **TIERS,
            "storage.inline_bytes": "65536"}
KEYS = [f"key-{number}" for number in range(5)]
REPLICATED, TIERED = "source", "data"
MAX_FORKS = 2

Objects = dict[str, dict[str, bytes]]  # by bucket and key


@dataclasses.dataclass
class Cluster:
    world: World
    stop: contextlib.ExitStack
    objects: Objects


def copy_of(objects: Objects) -> Objects:
    return {bucket: dict(keys) for bucket, keys in objects.items()}


def objects_in(s3: Client, bucket: str) -> dict[str, bytes]:
    return {key: read(s3, bucket, key) for key in keys_in(s3, bucket)}


class Histories(WithForks):
    owner: Cluster
    standby: Cluster  # shares the owner's `objects`
    forks: list[Cluster]
    far: World
    draw: random.Random

    def new_cluster(self, objects: Objects) -> Cluster:
        world, stop = World(1, SETTINGS, False), self.enterContext(contextlib.ExitStack())
        two_sites.share_keys(self.far.cluster, world.cluster)
        return Cluster(stop.enter_context(world), stop, objects)

    def add_standby(self) -> None:
        self.standby = self.new_cluster(self.owner.objects)
        self.sites = self.enterContext(two_sites.Sites(self.owner.world.cluster, self.standby.world.cluster, 0.01))
        self.follow(self.standby.world)

    def add_fork(self, fork: Cluster) -> None:
        fork.objects = copy_of(self.owner.objects)
        if self.draw.random() < 0.5:  # the manual calls that safe
            self.admin(fork.world, "tier", "resume", "COLD")
        self.forks.append(fork)
        if len(self.forks) > MAX_FORKS:
            self.forks.pop(0).stop.close()

    def change_objects(self, world: World, objects: Objects) -> None:
        s3 = world.s3(retries=8)
        for _ in range(4):
            bucket, key = self.draw.choice([REPLICATED, TIERED]), self.draw.choice(KEYS)
            if self.draw.random() < 0.1:
                key = f"new-{self.draw.getrandbits(32)}"
            body, choice = content(self.draw.random(), self.draw.choice([100, 100_000])), self.draw.random()
            if key in objects[bucket] and choice < 0.25:
                s3.delete_object(Bucket=bucket, Key=key)
                del objects[bucket][key]
            elif key in objects[bucket] and choice < 0.5:
                s3.put_object(Bucket=bucket, Key=key, Body=body, WriteOffsetBytes=len(objects[bucket][key]))
                objects[bucket][key] += body
            else:
                s3.put_object(Bucket=bucket, Key=key, Body=body)
                objects[bucket][key] = body

    def switch(self) -> None:
        self.site(self.standby.world, "switch")
        self.owner, self.standby = self.standby, self.owner

    def promote(self) -> None:
        self.catch_up(self.standby.world)
        self.sites.link.cut()
        self.change_objects(self.owner.world, copy_of(self.owner.objects))  # these changes are lost
        is_down = self.draw.random() < 0.5
        if is_down:
            self.owner.world.nodes[0].kill()
        self.site(self.standby.world, "promote")
        self.owner, self.standby = self.standby, self.owner
        self.change_objects(self.owner.world, self.owner.objects)
        if is_down:
            self.start_node(self.standby.world)
        self.sites.link.mend()
        self.await_role(self.standby.world, "fenced")
        self.follow(self.standby.world, "--discard-lost")

    def detach_at_the_standby(self) -> None:
        self.catch_up(self.standby.world)
        self.site(self.standby.world, "detach")
        self.add_fork(self.standby)
        self.add_standby()

    def detach_at_the_primary(self) -> None:
        self.catch_up(self.standby.world)
        self.site(self.owner.world, "detach")
        if self.draw.random() < 0.5:
            self.change_objects(self.owner.world, self.owner.objects)
            self.follow(self.standby.world)
            return
        self.site(self.standby.world, "promote")
        self.await_role(self.standby.world, "none")
        wait_for("it is a fork", lambda: "had detached" in self.status(self.standby.world).get("problem", ""))
        self.add_fork(self.standby)
        self.add_standby()

    def restore(self) -> None:
        fork = self.new_cluster({})
        backup = os.path.join(self.owner.world.directory, "backup")
        self.succeeded(self.drumlin(self.owner.world, "backup", backup))
        self.succeeded(self.drumlin(fork.world, "restore", backup))
        self.add_fork(fork)

    def settle_and_check(self) -> None:
        self.catch_up(self.standby.world)
        theirs = self.far.s3()

        def has_the_owners_objects() -> bool:
            with contextlib.suppress(botocore.exceptions.ClientError):  # a key was deleted after the listing
                return objects_in(theirs, "copies") == self.owner.objects[REPLICATED]
            return False

        wait_for("the destination equals its owner", has_the_owners_objects)
        self.await_copies(self.owner.world)
        for number, each in enumerate([self.owner, self.standby, *self.forks]):
            s3 = each.world.s3(retries=8)
            for bucket, objects in each.objects.items():
                self.assertTrue(objects_in(s3, bucket) == objects, f"{bucket} differs in cluster {number}")
        wait_for("the destination still equals its owner", has_the_owners_objects)

    def set_up_clusters(self) -> None:
        self.far, self.forks = self.further_cluster(), []
        self.owner = self.new_cluster({REPLICATED: {}, TIERED: {}})
        first, theirs = self.owner.world, self.far.s3()
        versioned_bucket(theirs, "copies")
        theirs.create_bucket(Bucket="cold")
        versioned_bucket(first.s3(), REPLICATED)
        first.s3().create_bucket(Bucket=TIERED)
        self.replicate_to(self.far, at=first)
        self.add_remote(first, "tier", "COLD", self.far, "cold")
        first.s3().put_bucket_lifecycle_configuration(Bucket=TIERED, LifecycleConfiguration={"Rules": [
            {"Status": "Enabled", "Filter": {}, "Transitions": [{"Days": 0, "StorageClass": "COLD"}]}]})
        for bucket, objects in self.owner.objects.items():
            for key in KEYS:
                objects[key] = content(key, 200_000)
                first.s3().put_object(Bucket=bucket, Key=key, Body=objects[key])
        wait_for("the tier is in use", lambda: keys_in(theirs, "cold"))
        self.add_standby()

    def test_all_clusters_read_their_objects_and_the_destination_equals_its_owner(self) -> None:
        self.draw = random.Random(SEED)
        self.set_up_clusters()
        kinds = [self.switch, self.promote, self.detach_at_the_standby, self.detach_at_the_primary, self.restore]
        # Each kind comes once before any is repeated, so that a short history has them all.
        steps = self.draw.sample(kinds, len(kinds)) + self.draw.choices(kinds, k=STEPS)
        for number, step in enumerate(steps[:STEPS], 1):
            print(f"seed {SEED}, step {number}: {step.__name__}", file=sys.stderr)
            self.change_objects(self.owner.world, self.owner.objects)
            step()
            for each in [self.owner, *self.forks]:
                self.change_objects(each.world, each.objects)
            self.settle_and_check()


if __name__ == "__main__":
    unittest.main()
