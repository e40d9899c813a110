"""The same calls of minio-py's MinioAdmin against a real MinIO, and against a Drumlin that is started like it."""

import json
import typing
import unittest

import minio.credentials
import minio.error
import urllib3
from support.minio import MINIO, ROOT_PASSWORD, ROOT_USER, DrumlinAsMinio, Json, Minio, Server, skip_without

import minio

SECRET = "a-secret"
READ = {"Version": "2012-10-17",
        "Statement": [{"Effect": "Allow", "Action": ["s3:GetObject"], "Resource": ["arn:aws:s3:::data/*"]}]}


def admin_of(server: Server, key: str = ROOT_USER, secret: str = ROOT_PASSWORD) -> typing.Any:
    return minio.MinioAdmin(endpoint=f"127.0.0.1:{server.port}", secure=False,
                            credentials=minio.credentials.StaticProvider(key, secret),
                            http_client=urllib3.PoolManager(timeout=60, retries=False))


def provision(admin: typing.Any) -> list[Json]:
    """Returns the answers that both servers must give."""
    for user in ("alice", "bob", "carol"):
        admin.user_add(user, SECRET)
    admin.policy_add("reader", policy=READ)
    admin.group_add("team", ["alice", "bob"])
    admin.attach_policy(["reader", "writeonly"], user="alice")
    admin.policy_set("reader", group="team")
    answers = [admin.get_policy_entities([], [], []),
               admin.get_policy_entities(["alice", "bob", "carol", "nobody"], [], []),
               admin.get_policy_entities([], ["team", "none"], ["writeonly", "readonly"])]
    admin.add_service_account(access_key="job-key", secret_key=SECRET, name="job", policy=READ)
    answers.append(admin.get_service_account("job-key"))
    admin.update_service_account(access_key="job-key", description="nightly", status="off")
    answers.append(admin.get_service_account("job-key"))
    admin.delete_service_account("job-key")
    answers.append(json.dumps(json.loads(admin.list_service_account(ROOT_USER))["accounts"] or None))
    fields = ("userMappings", "groupMappings", "policyMappings", "parentUser", "accountStatus", "name", "description")
    return [{field: (json.loads(each) or {}).get(field) for field in fields} for each in answers]


class MinioPy(unittest.TestCase):
    def setUp(self) -> None:
        self.server = self.enterContext(DrumlinAsMinio())
        self.admin = admin_of(self.server)

    def test_the_answers_are_minios(self) -> None:
        with Minio() as original:
            expected = provision(admin_of(original))
        self.maxDiff = None
        self.assertEqual(provision(self.admin), expected)
        self.assertEqual(expected[0]["policyMappings"][0], {"policy": "reader", "users": ["alice"], "groups": ["team"]})

    def test_a_new_service_account_has_the_status_that_was_asked_for(self) -> None:
        made = json.loads(self.admin.add_service_account())["credentials"]
        self.server.s3(made["accessKey"], made["secretKey"]).list_buckets()
        self.admin.add_service_account(access_key="later", secret_key=SECRET, status="disabled")
        self.assertEqual(json.loads(self.admin.get_service_account("later"))["accountStatus"], "off")
        with self.assertRaisesRegex(minio.error.MinioAdminException, "the status must be"):
            self.admin.add_service_account(status="soon")

    def test_usage(self) -> None:
        s3 = self.server.s3()
        for bucket in ("data", "empty"):
            s3.create_bucket(Bucket=bucket)
        s3.put_bucket_versioning(Bucket="data", VersioningConfiguration={"Status": "Enabled"})
        for body in (b"old", b"moraine"):
            s3.put_object(Bucket="data", Key="k", Body=body)
        usage = json.loads(self.admin.get_data_usage_info())
        self.assertEqual([usage[each] for each in ("bucketsCount", "objectsCount", "objectsTotalSize")], [2, 1, 10])
        self.assertEqual(usage["bucketsUsageInfo"], {"data": {"size": 10, "objectsCount": 1},
                                                     "empty": {"size": 0, "objectsCount": 0}})

    def test_only_administrators_see_usage_and_attachments(self) -> None:
        self.admin.user_add("alice", SECRET)
        self.admin.attach_policy(["readwrite"], user="alice")
        alice = admin_of(self.server, "alice", SECRET)
        for call in (alice.get_data_usage_info, lambda: alice.get_policy_entities([], [], [])):
            with self.assertRaisesRegex(minio.error.MinioAdminException, "AccessDenied"):
                call()


if __name__ == "__main__":
    skip_without(MINIO)
    unittest.main()
