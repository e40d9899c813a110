"""Clocks that jump, and what reaches beyond one cluster: copies, a standby, backups and joining nodes."""

import datetime
import json
import os
import subprocess
import time
import unittest

from support.api import call_api
from support.clocks import YEAR_S, ShiftedNode, WithClocks
from support.health import conditions
from support.remotes import WithRemotes, keys_in
from support.sites import WithSites, two_sites
from support.world import World

from growing import JoinedNode, admin, join, wait_until  # isort: skip

MAX_LAG_S = 5


def shifted_world(settings: dict[str, str]) -> tuple[World, ShiftedNode]:
    """One node, which is not started yet."""
    world = World(1, {"cluster.shards": "4", **settings}, tls=False)
    node = ShiftedNode(world.cluster, world.nodes[0].id)
    world.nodes[:] = [node]
    return world, node


def jump(node: ShiftedNode, seconds: int) -> None:
    wait_until("the time is recorded", lambda: os.path.exists(os.path.join(node.data, "time")))
    node.shift(seconds)
    wait_until("the node notices the jump", lambda: "clock_jumped" in conditions(node))


class Replication(WithRemotes):
    """The jumps are small enough for signatures to pass."""

    def lock_for_five_minutes(self, settings: dict[str, str]) -> None:
        self.world, self.node = shifted_world({"notifications.retry_ms": "50", **settings})
        other, self.other_node = shifted_world({})
        self.s3, self.theirs = self.enterContext(self.world).s3(), self.enterContext(other).s3()
        self.s3.create_bucket(Bucket="source", ObjectLockEnabledForBucket=True)
        self.theirs.create_bucket(Bucket="copies", ObjectLockEnabledForBucket=True)
        self.add("remote", "far", other, "copies")
        self.until = datetime.datetime.now(datetime.UTC).replace(microsecond=0) + datetime.timedelta(minutes=5)
        self.s3.put_object(Bucket="source", Key="k", Body=b"x", ObjectLockMode="COMPLIANCE",
                           ObjectLockRetainUntilDate=self.until)

    def replicate(self) -> None:
        self.s3.put_bucket_replication(Bucket="source", ReplicationConfiguration={
            "Role": "arn:aws:iam::123456789012:role/unused",
            "Rules": [{"Status": "Enabled", "Filter": {"Prefix": ""}, "Destination": {"Bucket": "arn:aws:s3:::far"},
                       "DeleteMarkerReplication": {"Status": "Enabled"},
                       "ExistingObjectReplication": {"Status": "Enabled"}}]})

    def await_copy(self) -> None:
        wait_until("it is copied", lambda: keys_in(self.theirs, "copies") == ["k"])

    def test_a_copy_keeps_its_retention_during_a_jump_forward(self) -> None:
        self.lock_for_five_minutes({})
        jump(self.node, 600)
        self.replicate()
        self.await_copy()
        copy = self.theirs.head_object(Bucket="copies", Key="k")
        self.assertEqual((copy.get("ObjectLockMode"), copy.get("ObjectLockRetainUntilDate")),
                         ("COMPLIANCE", self.until))

    def test_a_version_whose_retention_has_really_ended_is_copied_once_the_jump_counts(self) -> None:
        self.lock_for_five_minutes({"timers.clock_step_ms": "10000", "lifecycle.day_ms": "20000"})
        jump(self.other_node, 600)
        jump(self.node, 600)
        self.replicate()
        self.await_copy()


class Sites(WithSites):
    def pair(self) -> None:
        self.first, self.primary = shifted_world({"site.cut_ms": "200"})
        self.second, self.standby = shifted_world({"site.cut_ms": "200"})
        two_sites.share_keys(self.first.cluster, self.second.cluster)
        self.enterContext(self.first)
        self.enterContext(self.second)
        self.sites = self.enterContext(two_sites.Sites(self.first.cluster, self.second.cluster))
        self.enterContext(self.logs_after_failure())
        self.api(self.first, 201, "PUT", "/v1/kv/keys")
        self.follow(self.second, "--max-lag", f"{MAX_LAG_S}s")

    def takes_writes(self) -> bool:
        return call_api(self.first, "PUT", "/v1/kv/keys/k", b"v")[0] == 204

    def assert_writes_go_on(self) -> None:
        later = time.monotonic() + MAX_LAG_S + 1
        wait_until("the primary takes writes", lambda: time.monotonic() > later and self.takes_writes())

    def assert_promotion_leaves_one_writer(self) -> None:
        self.site(self.second, "promote")
        self.assertIn("--max-lag", self.api(self.first, 503, "PUT", "/v1/kv/keys/k", b"v")["message"])
        self.api(self.second, 204, "PUT", "/v1/kv/keys/k", b"v")

    def test_the_clocks_of_the_primary_step_back(self) -> None:
        self.pair()
        jump(self.primary, -600)
        self.assert_writes_go_on()
        self.sites.link.cut()
        self.assert_promotion_leaves_one_writer()

    def test_the_clocks_of_the_primary_were_ahead(self) -> None:
        self.pair()
        jump(self.primary, 600)
        wait_until("the primary knows a moment with that date",
                   lambda: (shown := self.status(self.first).get("as_of")) is not None
                   and datetime.datetime.fromisoformat(shown).timestamp() > time.time() + 300)
        self.primary.shift(0)
        self.assert_writes_go_on()
        self.sites.link.cut()
        self.assert_promotion_leaves_one_writer()

    def test_the_clocks_of_the_standby_step_forward(self) -> None:
        self.pair()
        self.sites.link.cut()
        began = time.monotonic()
        # A cut that was under way must not be published with the new date.
        wait_until("the standby is behind", lambda: self.status(self.second).get("lag_s", 0) > 1)
        jump(self.standby, 600)
        self.site(self.second, "promote")
        self.assertGreater(time.monotonic() - began, MAX_LAG_S)
        self.assertFalse(self.takes_writes())

    def test_a_promotion_does_not_wait_for_clocks_that_were_ahead(self) -> None:
        self.pair()
        jump(self.standby, 600)
        self.catch_up(self.second)
        self.sites.link.cut()
        self.standby.shift(0)
        self.assert_promotion_leaves_one_writer()


class Backups(WithClocks):
    def test_a_prune_during_a_jump_keeps_its_period(self) -> None:
        (node,) = self.begin(1)
        with_its_clock = node.command()[:3]

        def backup(*flags: str) -> str:
            command = [*with_its_clock, node.binary, "backup", node.data + ".backup", *flags, "--config", node.config]
            done = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
            self.assertEqual(done.returncode, 0, done.stderr)
            return done.stdout + done.stderr

        for _ in range(3):
            backup()
        jump(node, YEAR_S)
        backup()
        self.assertIn("kept cuts 1 to 4", backup("--prune", "--keep-within", "30d"))
        self.done()


class Tokens(WithClocks):
    def assert_expired(self, token: str) -> None:
        node = JoinedNode(self.world.cluster, self.nodes[0], token, {})
        done = subprocess.run(node.command(), capture_output=True, text=True, timeout=60, check=False)
        self.assertIn("was used or has expired", done.stderr)

    def test_an_expired_token_stays_expired(self) -> None:
        (node,) = self.begin(1)
        token = json.loads(self.call(200, "POST", "/v1/cluster/tokens?lifetime=1"))["token"]
        end = time.monotonic() + 2
        jump(node, -600)
        wait_until("the token expires", lambda: time.monotonic() > end)
        self.assert_expired(token)
        self.done()

    def test_a_jump_does_not_prolong_a_token(self) -> None:
        (node,) = self.begin(1)
        jump(node, YEAR_S)
        self.assertIn("leaves the time in doubt", admin(node, "token", check=False).stderr)
        node.shift(600)
        wait_until("a token is given", lambda: admin(node, "token", check=False).returncode == 0)
        made = json.loads(self.call(200, "POST", "/v1/cluster/tokens?lifetime=3600"))
        self.assertAlmostEqual(made["lifetime_s"], 3000, delta=5)
        node.shift(0)
        self.await_healthy(node)
        join(self.world.cluster, node)
        self.done()


if __name__ == "__main__":
    unittest.main()
