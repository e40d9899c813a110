"""Uses the package that openapi-python-client has generated. generated_clients_test.py runs it."""

import base64
import io
import os
import typing
import unittest

from drumlin_api import AuthenticatedClient, models
from drumlin_api.api.changes import ack_changes, get_changes, list_consumers, pull_changes, put_consumer_group
from drumlin_api.api.cluster import get_cluster, set_balancing
from drumlin_api.api.keys import (
    change_ttl,
    create_namespace,
    delete_keys,
    delete_namespace,
    delete_value,
    get_namespace,
    get_value,
    head_value,
    list_keys,
    put_value,
)
from drumlin_api.api.node import get_metrics, get_status, start_verification
from drumlin_api.api.transactions import run_batch, run_transaction
from drumlin_api.api.users import attach_user_policy, create_access_key, create_user, get_policy, put_policy
from drumlin_api.types import File


def client_of(key: str) -> typing.Any:
    return AuthenticatedClient(os.environ["API"], prefix="Basic", token=base64.b64encode(key.encode()).decode())


class GeneratedClient(unittest.TestCase):
    def setUp(self) -> None:
        self.client = self.enterContext(client_of(os.environ["KEY"]))
        self.namespace = self._testMethodName
        self.at = {"namespace": self.namespace, "client": self.client}
        self.assertEqual(create_namespace.sync(**self.at, partitions=4).partitions, 4)

    def put(self, key: str, value: bytes, **options: str) -> typing.Any:
        return put_value.sync_detailed(**self.at, key=key, body=File(io.BytesIO(value)), **options)

    def transact(self, **lists: typing.Any) -> typing.Any:
        return run_transaction.sync(client=self.client, body=models.Transaction(namespace=self.namespace, **lists))

    def test_values(self) -> None:
        key, value = "a/b c?d#e%f+ü/../g", bytes(range(256))
        self.assertEqual(self.put(key, value, ttl="1h").status_code, 204)
        self.assertEqual(get_value.sync(**self.at, key=key).payload.read(), value)
        self.assertEqual([each.key for each in list_keys.sync(**self.at, prefix="").keys], [key])
        self.assertIn("X-Drumlin-Expires", head_value.sync_detailed(**self.at, key=key).headers)
        self.assertIsNone(change_ttl.sync(**self.at, key=key, ttl="none"))
        self.assertNotIn("X-Drumlin-Expires", head_value.sync_detailed(**self.at, key=key).headers)
        self.assertIsNone(delete_value.sync(**self.at, key=key))
        self.assertEqual(get_value.sync(**self.at, key=key).error, "NoSuchKey")

    def test_conditions(self) -> None:
        made = self.put("lock", b"mine", if_none_match="*").headers
        self.assertEqual(self.put("lock", b"yours", if_none_match="*").parsed.error, "PreconditionFailed")
        self.assertEqual(get_value.sync_detailed(**self.at, key="lock", if_none_match=made["ETag"]).status_code, 304)
        for _ in range(2):
            self.assertEqual(self.put("lock", b"2", if_match=made["ETag"], x_drumlin_request_id="r").status_code, 204)
        self.assertEqual(self.put("lock", b"3", if_match=made["ETag"]).status_code, 412)
        self.assertEqual(self.put("lock", b"3", x_drumlin_if_created=made["X-Drumlin-Created"]).status_code, 204)

    def test_lists(self) -> None:
        for key in ("a", "b/1", "b/2", "c"):
            self.put(key, key.encode())
        first = list_keys.sync(**self.at, prefix="", limit=3, values=True, consistent=True)
        self.assertEqual([each.value for each in first.keys], ["a", "b/1", "b/2"])
        self.assertEqual([each.key for each in list_keys.sync(**self.at, prefix="", after=first.next_).keys], ["c"])
        folded = list_keys.sync(**self.at, prefix="", delimiter="/", order=models.ListKeysOrder.DESCENDING)
        self.assertEqual(([each.key for each in folded.keys], folded.prefixes), (["c", "a"], ["b/"]))
        self.assertEqual(list_keys.sync(**self.at, prefix="b/", count=True).count, 2)
        self.assertEqual(delete_namespace.sync(**self.at).error, "NotEmpty")
        self.assertEqual(delete_keys.sync(**self.at, prefix="").deleted, 4)
        self.assertEqual(get_namespace.sync(**self.at).name, self.namespace)
        self.assertIsNone(delete_namespace.sync(**self.at))

    def test_batches_and_counters(self) -> None:
        results = run_batch.sync(client=self.client, body=models.Batch(namespace=self.namespace, operations=[
            models.BatchOperation(key="absent"), models.BatchOperation(key="text", value="x", ttl="1h"),
            models.BatchOperation(key="n", add=5)])).results
        self.assertEqual((results[0].absent, results[2].value), (True, "5"))
        self.assertEqual(get_value.sync_detailed(**self.at, key="text").headers["ETag"], f'"{results[1].version}"')
        self.assertEqual(self.transact(writes=[models.Write(key="n", add="-0.5")]).writes[0].value, "4.5")
        self.assertEqual(self.transact(writes=[models.Write(key="text", add=1)]).error, "NotANumber")

    def test_transactions(self) -> None:
        self.put("account/a", b"100")
        one, several = self.transact(reads=[models.Read(key="account/a"), models.Read(prefix="account/")]).reads
        self.assertEqual((one.value, several.keys[0].version), ("100", one.version))
        transfer = {"conditions": [models.Condition(key="account/a", version=one.version),
                                   models.Condition(prefix="account/", digest=several.digest)],
                    "writes": [models.Write(key="account/a", value="90"), models.Write(key="account/b", value="10")]}
        done = self.transact(**transfer)
        self.assertIsInstance(done, models.TransactionOutcome)
        again = self.transact(**transfer)
        self.assertIsInstance(again, models.TransactionFailure)
        self.assertEqual(again.conditions[0].version, done.writes[0].version)

    def test_changes(self) -> None:
        cursor = list_keys.sync(**self.at, prefix="", cursor=True).cursor
        self.put("k", b"new")
        page = get_changes.sync(**self.at, format_=models.GetChangesFormat.JSON, after=cursor, wait="30s", values=True,
                                kinds=["written", "deleted"])
        self.assertEqual([(each.change, each.key, each.value) for each in page.changes], [("written", "k", "new")])
        later = get_changes.sync(**self.at, format_=models.GetChangesFormat.JSON, after=page.next_)
        self.assertEqual(later.changes, [])

    def test_consumer_groups(self) -> None:
        group = {**self.at, "group": "workers"}
        self.assertIsNone(put_consumer_group.sync(**group))
        self.put("job", b"1")
        delivery = pull_changes.sync(**group, format_=models.PullChangesFormat.JSON, wait="30s", lease="5m")
        self.assertEqual([each.key for each in delivery.changes], ["job"])
        self.assertLess(ack_changes.sync_detailed(**group, receipt=delivery.receipt).status_code, 300)
        self.assertEqual([(each.name, each.lag) for each in list_consumers.sync(**self.at).consumers], [("workers", 0)])

    def test_administration(self) -> None:
        root = {"client": self.client}
        self.assertEqual(create_user.sync(**root, body=models.Named(name="alice")).state, "active")
        policy = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "admin:ViewStatus",
                                                          "Resource": "*"}]}
        self.assertIsNone(put_policy.sync("status", **root, body=models.PolicyDocument.from_dict(policy)))
        self.assertEqual(get_policy.sync("status", **root).to_dict(), policy)
        self.assertIsNone(attach_user_policy.sync("alice", "status", **root))
        key = create_access_key.sync("alice", **root)
        with client_of(f"{key.access_key}:{key.secret_key}") as alice:
            self.assertTrue(get_status.sync(client=alice).ready)
            self.assertEqual([each.up for each in get_cluster.sync(client=alice).nodes], [True])
            self.assertEqual(set_balancing.sync(client=alice, off=True).error, "Forbidden")
        self.assertFalse(set_balancing.sync(**root, off=True).balance)
        self.assertTrue(start_verification.sync(**root, deep=True, repair=False).deep)
        self.assertIn("drumlin_kv_requests_total", get_metrics.sync(**root))


if __name__ == "__main__":
    unittest.main()
