"""The admin API still gives each member that an earlier release gave, with the same type.

    build/venv/bin/python tests/releases/answers_test.py [COMMIT] [unittest's options]

COMMIT is 0.2.0 unless named. Both builds get the same requests, each in a new cluster.
"""

from __future__ import annotations

import os
import unittest

from contents import Json, Store
from upgrade_test import build_release
from support.world import BINARY

from growing import wait_until  # isort: skip

POLICY = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]}
WRITE = {"namespace": "values", "writes": [{"key": "b", "value": "x"}]}
CHANGES: tuple[tuple[str, str, Json], ...] = (
    ("POST", "/v1/users", {"name": "ann"}),
    ("POST", "/v1/users/ann/keys", {"name": "laptop", "expires": "90d"}),
    ("PUT", "/v1/policies/all", POLICY),
    ("POST", "/v1/groups", {"name": "staff"}),
    ("PUT", "/v1/groups/staff/policies/all", None),
    ("PUT", "/v1/groups/staff/members/ann", None),
    ("POST", "/v1/tenants", {"name": "acme"}),
    ("PUT", "/v1/kv/values", None),
    ("PUT", "/v1/consumers/workers?namespace=values", None),
    ("PUT", "/v1/kv/values/a?ttl=1h", {"a": 1}),
    ("POST", "/v1/transactions", WRITE),
    ("POST", "/v1/cluster/tokens", None),
    ("POST", "/v1/cluster/balance", None),
    ("POST", "/v1/cluster/replicas?count=1&dry-run", None),
    ("POST", "/v1/coding?scheme=4%2B2&dry-run", None),
    ("POST", "/v1/verify?deep", None),
    ("POST", "/v1/segments/count", None),
)
VIEWS = """status buckets migrations health can-stop copies verify segments shards/0/log history slow-requests cluster
    cluster/events cluster/nodes/1 drives coding site remotes users users/ann keys?user=ann policies
    users/ann/allowed?action=s3:ListBucket&bucket=photos policies/all groups groups/staff tenants usage
    access/public session session/providers kv kv/values namespaces/values transactions
    consumers?namespace=values""".split()


def members_of(value: Json, path: str) -> set[str]:
    """As "GET /v1/status.shards[].term: number". The items of a list count together, and so do members that a number
    names, as in a histogram."""
    if isinstance(value, dict):
        return {member for name, item in value.items()
                for member in members_of(item, f"{path}.{'N' if name.isdigit() else name}")}
    if isinstance(value, list):
        return {f"{path}: list"} | {member for item in value for member in members_of(item, f"{path}[]")}
    return {f"{path}: {'number' if type(value) in (int, float) else type(value).__name__}"}


def change(store: Store) -> set[str]:
    drive = os.path.join(store.cluster.data, "drive")
    os.mkdir(drive)
    members = members_of(store.api("POST", f"/v1/drives?path={drive}"), "POST /v1/drives")
    store.client().create_bucket(Bucket="photos")
    store.client().put_object(Bucket="photos", Key="large", Body=bytes(3 << 20))
    for method, path, body in CHANGES:
        members |= members_of(store.api(method, path, body), f"{method} {path}")
    return members


def look(store: Store) -> set[str]:
    return {member for view in VIEWS for member in members_of(store.api("GET", f"/v1/{view}"), f"GET /v1/{view}")}


class Answers(unittest.TestCase):
    earlier = ""

    def test_no_member_is_gone_or_has_another_type(self) -> None:
        settings = {"cluster.shards": "4"}
        with Store(self.earlier, 3, settings) as store:
            changed = change(store)
            wait_until("the check ends", lambda: not store.api("GET", "/v1/verify")["running"])
            # Members that only a passing state has are left out.
            wanted = look(store)
            wait_until("the cluster is healthy", lambda: all(
                each["id"] == "disk_nearly_full" or each["severity"] == "notice"
                for each in store.api("GET", "/v1/health")["conditions"]))
            wanted &= look(store)
        self.assertGreater(len(wanted), 300)
        with Store(BINARY, 3, settings) as store:
            self.assertEqual(changed - change(store), set())
            try:
                wait_until("all members are there", lambda: wanted <= look(store))
            except AssertionError:
                self.assertEqual(wanted - look(store), set())


if __name__ == "__main__":
    Answers.earlier = build_release("5652f0e")
    unittest.main()
