"""A table of users beyond the limits of earlier releases, through a restart, a backup and a restore."""

import json
import os
import re
import subprocess
import sys
import unittest

from support.api import call_api, eventually
from support.world import BINARY, World

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "..", "..", "tools", "lib"))
from bench_users import Api, key_of, populate, seconds_to_revoke, tenant_requests

# DRUMLIN_TENANTS=1000 DRUMLIN_USERS_OF_EACH=50 is the size that the manual promises.
TENANTS = int(os.environ.get("DRUMLIN_TENANTS", "300"))
USERS_OF_EACH = int(os.environ.get("DRUMLIN_USERS_OF_EACH", "5"))


def bytes_read(world: World, node: int) -> float:
    metrics = call_api(world, "GET", "/metrics", node=node)[1].decode()
    return float(re.findall(r"^drumlin_router_user_read_bytes_total (\S+)", metrics, re.MULTILINE)[0])


def signs_in(world: World, key: tuple[str, str], node: int = 0) -> bool:
    return call_api(world, "GET", "/v1/session", None, key, node)[0] == 200


class ManyUsers(unittest.TestCase):
    def test_changes_stay_small_and_the_table_survives(self) -> None:
        last = key_of(TENANTS - 1, USERS_OF_EACH - 1)
        with World(3, tls=False) as world:
            populate(world.cluster, TENANTS, USERS_OF_EACH)
            for node in range(3):
                self.assertEqual(call_api(world, "GET", "/v1/tenants", node=node)[0], 200)
            before = bytes_read(world, 2)
            self.assertLess(seconds_to_revoke(world.cluster, key_of(0, 1)), 60)
            self.assertLess(bytes_read(world, 2) - before, 2000)
            theirs = json.loads(call_api(world, "GET", "/v1/users", None, key_of(7, 0))[1])["users"]
            self.assertEqual([user["tenant"] for user in theirs], ["tenant7"] * USERS_OF_EACH)

            world.nodes[2].kill()
            world.nodes[2].wait_dead(60)
            eventually(lambda: call_api(world, "DELETE", "/v1/keys/" + key_of(1, 1)[0])[0] in (204, 404))
            world.nodes[2].start()
            world.cluster.wait_ready()
            eventually(lambda: signs_in(world, last, 2))
            self.assertFalse(signs_in(world, key_of(1, 1), 2))

            Api(world.cluster).run([("POST", f"/v1/keys/{last[0]}/update", {"name": "kept", "expires": "2099-01-01"})])
            medium = os.path.join(world.directory, "backup")
            subprocess.run([BINARY, "backup", medium, "--config", world.nodes[0].config], check=True, timeout=300)
            with World(3, tls=False) as restored:
                self.assertFalse(signs_in(restored, last, 1))
                subprocess.run([BINARY, "restore", medium, "--config", restored.nodes[0].config], check=True,
                               timeout=300)
                eventually(lambda: signs_in(restored, last, 1))
                self.assertEqual(call_api(restored, "GET", "/v1/users"), call_api(world, "GET", "/v1/users"))
                self.assertEqual(call_api(restored, "POST", "/v1/users", b'{"name": "tenant7/new"}')[0], 201)

    def test_full_tenants_leave_room_for_root_and_for_a_new_tenant(self) -> None:
        large = {"Statement": {"Sid": "x" * 19_000, "Effect": "Allow", "Action": "s3:*", "Resource": "*"}}
        with World(1, tls=False) as world:
            populate(world.cluster, 4, 1)
            for tenant in range(4):
                admin = Api(world.cluster, key=key_of(tenant, 0))
                answers = (admin.send("PUT", f"/v1/policies/large{number}", large) for number in range(1000))
                status, body = next(answer for answer in answers if answer[0] != 204)
                admin.close()
                self.assertEqual((status, json.loads(body)["error"]), (409, "LimitReached"))
            Api(world.cluster).run([("PUT", "/v1/policies/of-root", large), *tenant_requests(4, 10)])
            self.assertTrue(signs_in(world, key_of(4, 0)))


if __name__ == "__main__":
    unittest.main()
