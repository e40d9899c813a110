"""Clocks that jump: nothing ends because of a jump until it has lasted, and ages go on meanwhile."""

import datetime
import json
import pathlib
import time
import unittest
import unittest.mock

import botocore.auth
import botocore.exceptions
from support.api import call_api
from support.clocks import COUNT, HOUR_S, YEAR_S, ShiftedNode, WithClocks
from support.health import conditions
from support.world import REGION, new_client

from growing import view, wait_until  # isort: skip


class Back(WithClocks):
    def start_in_the_past(self, count: int) -> None:
        nodes = self.begin(count)
        self.restart(-YEAR_S, *nodes)
        self.await_condition(nodes[0], "clock_jumped", "back by 36")
        self.await_date(-YEAR_S)
        for node in nodes:
            node.shift(0)
        self.await_date(0)
        self.write_short_lives()
        self.await_short_lives()
        self.assert_nothing_has_ended()
        self.await_healthy(nodes[0])
        self.done()

    def test_one_node_starts_a_year_in_the_past(self) -> None:
        self.start_in_the_past(1)

    def test_three_nodes_start_a_year_in_the_past(self) -> None:
        self.start_in_the_past(3)

    def test_leases_and_lives_end_although_the_clocks_have_gone_back(self) -> None:
        nodes = self.begin(3)
        self.call(204, "PUT", "/v1/consumers/workers?namespace=values")
        self.call(204, "PUT", "/v1/kv/values/job", b"x")
        pull = "/v1/consumers/workers/pull?namespace=values&lease=4s"
        self.assertIn(b'"job"', self.call(200, "POST", pull + "&wait=10s"))
        self.write_short_lives()
        for node in nodes[:2]:
            node.shift(-600)
        wait_until("the job is given out again", lambda: b'"job"' in self.call(200, "POST", pull))
        self.await_short_lives()
        self.assert_nothing_has_ended()
        self.done()

    def test_an_expired_key_stays_expired(self) -> None:
        (node,) = self.begin(1)
        self.call(201, "POST", "/v1/users", b'{"name": "ann"}')
        end = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=6)
        wanted = json.dumps({"expires": end.isoformat()}).encode()
        made = json.loads(self.call(201, "POST", "/v1/users/ann/keys", wanted))

        def status() -> int:
            return call_api(self.world, "GET", "/v1/kv", key=(made["access_key"], made["secret_key"]))[0]

        wait_until("the key expires", lambda: status() == 401)
        node.shift(-600)
        self.await_condition(node, "clock_jumped", "back by")
        self.assertEqual(status(), 401)
        self.done()


class Forward(WithClocks):
    def test_one_node_is_down_and_one_starts_a_year_ahead(self) -> None:
        nodes = self.begin(3)
        self.stop(nodes[2])
        self.restart(YEAR_S, nodes[1])
        self.await_condition(nodes[1], "clock_wrong", "no majority")
        self.restart(0, nodes[0])  # now neither has seen a majority agree
        self.assert_nothing_has_ended()
        self.await_condition(nodes[0], "clock_wrong", "no majority")
        self.assert_nothing_has_ended()
        self.done()

    def start_beside_a_fast_clock(self, nodes: list[ShiftedNode]) -> None:
        """Node 3 is down, and node 1 cannot tell the error of node 2 from an ordinary stop."""
        self.stop(nodes[2])
        nodes[1].shift(12 * HOUR_S)
        self.restart(0, nodes[0])
        self.await_condition(nodes[0], "clock_wrong", "no majority")

    def test_a_disputed_clock_ends_no_life(self) -> None:
        nodes = self.begin(3, {"timers.leader_balance_ms": "1000"})
        for number in range(COUNT):
            self.call(204, "PUT", f"/v1/kv/values/hour-{number}?ttl=1h", b"x")
        self.start_beside_a_fast_clock(nodes)
        wait_until("node 1 leads a shard", lambda: 1 in [shard["leader"] for shard in view(nodes[0])["shards"][1:]])
        self.write_short_lives()
        self.await_short_lives()
        self.assertEqual(self.found("/v1/kv/values/hour-"), COUNT)
        self.done()

    def test_a_disputed_clock_prolongs_no_session(self) -> None:
        nodes = self.begin(3)
        self.start_beside_a_fast_clock(nodes)
        keys = self.world.cluster.keys
        sts = new_client("sts", endpoint_url=nodes[0].s3, region_name=REGION, aws_access_key_id=keys["access_key"],
                         aws_secret_access_key=keys["secret_key"])
        given = sts.get_session_token(DurationSeconds=HOUR_S)["Credentials"]
        s3 = new_client("s3", endpoint_url=nodes[0].s3, region_name=REGION, aws_access_key_id=given["AccessKeyId"],
                        aws_secret_access_key=given["SecretAccessKey"], aws_session_token=given["SessionToken"])
        s3.list_buckets()
        self.restart(12 * HOUR_S, *nodes[:2])  # as if those hours had passed
        then = datetime.datetime.now(datetime.UTC) + datetime.timedelta(hours=12)
        with unittest.mock.patch.object(botocore.auth, "get_current_datetime", lambda: then):
            self.assertRaisesRegex(botocore.exceptions.ClientError, "ExpiredToken", s3.list_buckets)
        self.done()

    def test_two_of_three_clocks_jump_for_a_while(self) -> None:
        nodes = self.begin(3)
        self.write_short_lives()
        for node in nodes[:2]:
            node.shift(YEAR_S)
        self.await_condition(nodes[2], "clock_jumped", "forward by 36")
        self.await_short_lives()
        self.assert_nothing_has_ended()
        self.restart(YEAR_S, nodes[1])
        self.await_date(YEAR_S)
        self.assert_nothing_has_ended()
        for node in nodes[:2]:
            node.shift(0)
        self.await_healthy(nodes[0])
        # The shards' dates are still ahead.
        before = time.time()
        self.call(204, "PUT", "/v1/kv/values/new?ttl=32s", b"x")
        after = time.time()
        end = datetime.datetime.fromisoformat(self.header("/v1/kv/values/new", "X-Drumlin-Expires")).timestamp()
        self.assertTrue(before - 2 <= end - 32 <= after + 2, end - before)
        self.assert_nothing_has_ended()
        self.done()

    def test_a_session_from_the_future_is_refused_after_the_correction(self) -> None:
        (node,) = self.begin(1)
        month_s = 30 * 24 * HOUR_S
        keys = self.world.cluster.keys
        node.shift(month_s)
        self.await_condition(node, "clock_jumped", "forward")
        sts = new_client("sts", endpoint_url=node.s3, region_name=REGION, aws_access_key_id=keys["access_key"],
                         aws_secret_access_key=keys["secret_key"])
        then = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=month_s)
        with unittest.mock.patch.object(botocore.auth, "get_current_datetime", lambda: then):
            given = sts.get_session_token(DurationSeconds=HOUR_S)["Credentials"]
            s3 = new_client("s3", endpoint_url=node.s3, region_name=REGION, aws_access_key_id=given["AccessKeyId"],
                            aws_secret_access_key=given["SecretAccessKey"], aws_session_token=given["SessionToken"])
            s3.list_buckets()
        node.shift(0)
        self.await_healthy(node)
        with self.assertRaisesRegex(botocore.exceptions.ClientError, "ExpiredToken"):
            s3.list_buckets()
        self.world.cluster.settings["timers.ordinary_stop_ms"] = "45d"
        node.write_config()
        self.restart(month_s, node)  # as if that month had passed
        with unittest.mock.patch.object(botocore.auth, "get_current_datetime", lambda: then):
            self.assertRaisesRegex(botocore.exceptions.ClientError, "ExpiredToken", s3.list_buckets)
        self.done()

    def test_a_key_that_is_issued_during_a_jump_lasts_no_longer(self) -> None:
        (node,) = self.begin(1)
        self.call(201, "POST", "/v1/users", b'{"name": "ann"}')
        node.shift(YEAR_S)
        self.await_condition(node, "clock_jumped", "forward")
        self.assertIn(b"clock_jumped", self.call(400, "POST", "/v1/users/ann/keys", b'{"expires": "1h"}'))
        made = json.loads(self.call(201, "POST", "/v1/users/ann/keys", b'{"expires": "730d"}'))
        self.assertLessEqual(datetime.datetime.fromisoformat(made["expires"]).timestamp(), time.time() + 2 * YEAR_S)
        self.done()


class Stops(WithClocks):
    def test_after_a_long_stop_deletion_waits(self) -> None:
        (node,) = self.begin(1, {"timers.clock_step_ms": "600000"})
        self.restart(YEAR_S, node)
        self.await_condition(node, "clock_jumped", "stopped for that long")
        self.assertIn("for another 9 minutes", conditions(node)["clock_jumped"]["effect"])
        self.assert_nothing_has_ended()
        self.restart(YEAR_S, node)
        self.assert_nothing_has_ended()
        self.world.cluster.settings["timers.clock_step_ms"] = "1000"
        node.write_config()
        self.restart(YEAR_S, node)
        wait_until("the values end", lambda: self.found("/v1/kv/values/month-") == 0)
        wait_until("the rule acts", lambda: self.found(f"/v1/s3/{self.BUCKET}/object-") == 0)
        self.assertEqual(self.deletable_versions(), COUNT)
        self.assertNotIn("clock_jumped", conditions(node))
        self.done()

    def test_a_node_that_returns_after_long_learns_the_time_from_the_others(self) -> None:
        nodes = self.begin(3)
        self.stop(nodes[2])
        # These two soon count the step, as if they had run for that year.
        self.world.cluster.settings["timers.clock_step_ms"] = "1000"
        for node in nodes[:2]:
            node.write_config()
        self.restart(YEAR_S, *nodes[:2])
        nodes[2].shift(YEAR_S)
        self.start_again(nodes[2])
        wait_until("the doubt ends", lambda: "no longer in doubt" in nodes[2].log_tail(1000))
        self.assertNotIn("clock_jumped", conditions(nodes[2]))
        self.done()

    def test_a_node_without_a_record_learns_of_the_jump_from_the_others(self) -> None:
        nodes = self.begin(3)
        self.stop(nodes[2])
        pathlib.Path(nodes[2].data, "time").unlink()
        for node in nodes:
            node.shift(YEAR_S)
        self.await_condition(nodes[0], "clock_jumped", "forward")
        self.start_again(nodes[2])
        self.await_condition(nodes[2], "clock_jumped", "forward")
        self.stop(nodes[1])
        self.assert_nothing_has_ended()
        self.done()

    def test_a_node_without_a_record_does_not_take_the_stop_of_another_for_a_jump(self) -> None:
        nodes = self.begin(5)
        self.stop(*nodes)
        pathlib.Path(nodes[1].data, "time").unlink()
        for node in nodes:
            node.shift(600)
        # Without a majority node 1 cannot count its stop, and node 2 asks it every second.
        for node in nodes[:2]:
            node.start()
        wait_until("node 2 records a time", pathlib.Path(nodes[1].data, "time").exists)
        self.start_again(*nodes[2:])
        self.await_healthy(nodes[1])
        self.assertNotIn("the time has jumped", nodes[1].log_tail(1000))
        self.done()

    def test_after_an_ordinary_stop_what_is_due_ends(self) -> None:
        (node,) = self.begin(1, {"timers.ordinary_stop_ms": str(3 * HOUR_S * 1000)})
        self.call(204, "PUT", "/v1/kv/values/hour-0?ttl=1h", b"x")
        self.restart(2 * HOUR_S, node)
        wait_until("the value ends", lambda: self.found("/v1/kv/values/hour-", 1) == 0)
        self.assertNotIn("clock_jumped", conditions(node))
        self.assert_nothing_has_ended()
        self.done()


if __name__ == "__main__":
    unittest.main()
