"""Single cases of `drumlin import --iam`. minio_rights_test.py draws others at random."""

import datetime
import json
import unittest

import botocore.exceptions
from support.api import call_api
from support.from_minio import SECRET, FromMinio, allowed, statement
from support.minio import MC, MINIO, Json, skip_without
from support.world import REGION, new_client


class Import(FromMinio):
    def setUp(self) -> None:
        super().setUp()
        self.source.create_bucket(Bucket="files")
        self.source.put_object(Bucket="files", Key="k", Body=b"x", Tagging="team=red")
        self.source.put_object(Bucket="files", Key="dir/")
        self.urls = (self.minio.url, self.world.nodes[0].s3)

    def user_with(self, name: str, *statements: Json) -> None:
        self.admin("policy", "create", "s", name, self.policy_file(*statements))
        self.add_user(name, name)

    def run_import(self, *flags: str, code: int = 0) -> str:
        self.export()
        output = self.finish(self.start("--iam", "iam.zip", *flags), code)
        self.api("GET", "/v1/tenants")  # makes the node read the table of users
        return output

    def api(self, method: str, target: str, body: Json | None = None) -> Json:
        status, answer = call_api(self.world, method, target, json.dumps(body).encode() if body else None)
        self.assertLess(status, 300, answer)
        return json.loads(answer) if answer else {}

    def test_what_minio_refuses_stays_refused(self) -> None:
        reads = statement("Allow", "s3:GetObject", "*")
        self.user_with("referer", reads, statement("Deny", "s3:GetObject", "*",
                                                   Condition={"StringEquals": {"aws:Referer": ""}}))
        self.user_with("version", reads, statement("Deny", "s3:GetObject", "*",
                                                   Condition={"Null": {"s3:versionid": "false"}}))
        self.user_with("folder", reads, statement("Deny", "s3:GetObject", "files/dir"))
        self.add_user("locked", "readwrite")
        self.add_key("locked", "of-locked")
        self.admin("group", "add", "s", "former", "locked")
        self.admin("group", "disable", "s", "former")
        self.assertIn("the user locked, who is disabled, because the group former is", self.run_import())
        self.assertTrue(self.may_read("folder"))
        for url in self.urls:
            for key in ("referer", "version", "folder", "locked", "of-locked"):
                self.assertFalse(allowed(self.as_user(url, key).get_object, Bucket="files", Key="dir/"), (url, key))

    def test_denials_of_all_actions_and_of_temporary_credentials_hold(self) -> None:
        reads = statement("Allow", "s3:GetObject", "*")
        self.user_with("star", reads, statement("Deny", "*", "other/*"))
        self.user_with("sessions", reads)
        self.add_user("plain", "readonly")
        self.export()
        # Only later releases of MinIO store this action.
        self.edit_export("policies.json", lambda old: old | {
            "sessions": {"Statement": [reads, {"Effect": "Deny", "Action": ["sts:AssumeRole"]}]}})
        self.assertIn("of the policy star: a Deny of the action *", self.finish(self.start("--iam", "iam.zip"), 1))
        self.wait_until(lambda: self.may_read("sessions"))
        for url in self.urls:
            self.assertFalse(allowed(self.as_user(url, "star").get_object, Bucket="files", Key="k"))
        for key, may in (("plain", True), ("sessions", False)):
            sts = new_client("sts", endpoint_url=self.urls[1], region_name=REGION, aws_access_key_id=key,
                             aws_secret_access_key=SECRET + key)
            self.assertEqual(allowed(sts.assume_role, RoleArn="arn:aws:iam::000000000000:role/any",
                                     RoleSessionName="job"), may, key)

    def test_what_minio_allows_stays_allowed(self) -> None:
        self.add_user("reader", "readonly")
        self.user_with("simple", statement("Allow", "s3:GetObject s3:PutObject", "files/*"))
        self.user_with("many", *(statement("Allow", "s3:*", f"{name}/*") for name in ["files", *"abcdefghijklm"]))
        self.user_with("more", *(statement("Allow", "s3:*", "*", Condition={"StringNotEquals": {"aws:Referer": name}})
                                 for name in "abcdefghijklmnopqrstuvwxyz"))
        self.run_import()
        for url in self.urls:
            reader, simple = self.as_user(url, "reader"), self.as_user(url, "simple")
            self.assertEqual([each["Name"] for each in reader.list_buckets()["Buckets"]], ["files"])
            for s3 in (reader, simple):
                with self.assertRaisesRegex(botocore.exceptions.ClientError, "NoSuchKey"):
                    s3.get_object(Bucket="files", Key="none")
                self.assertFalse(allowed(s3.list_objects_v2, Bucket="files"))
                self.assertFalse(allowed(s3.get_object_tagging, Bucket="files", Key="k"))
            simple.copy_object(Bucket="files", Key="copy", CopySource="files/k")
            for key in ("many", "more"):
                self.assertEqual(self.as_user(url, key).get_object_tagging(Bucket="files", Key="copy")["TagSet"],
                                 [{"Key": "team", "Value": "red"}])
        given = json.loads(self.api("GET", "/v1/policies/minio-many/translation")["given"])
        self.assertEqual([each["Action"] for each in given["Statement"]], [["s3:*"]] * 14)

    def test_service_accounts_become_keys_also_after_an_earlier_import(self) -> None:
        self.add_user("alice", "readwrite")
        reads = self.policy_file(statement("Allow", "s3:GetObject", "files/*", "a/*", "b/*", "c/*", "d/*"))
        day = datetime.date.today() + datetime.timedelta(days=30)
        self.add_key("alice", "narrow", "--policy", reads, "--name", "ci", "--description", "two\nlines",
                     "--expiry", f"{day}T12:00:00Z")
        self.add_key("minioadmin", "of-root", "--policy", reads)
        for number in range(4):
            self.add_key("alice", f"plain{number}")
        # As releases before feature level 18 imported them.
        for key in ("narrow", "of-root"):
            self.api("PUT", "/v1/policies/minio.key-" + key, json.loads((self.directory / reads).read_text()))
            self.api("POST", "/v1/users", {"name": key})
            self.api("PUT", f"/v1/users/{key}/policies/minio.key-{key}")
            self.api("POST", f"/v1/users/{key}/keys", {"access_key": key, "secret_key": SECRET + key})
        self.run_import()  # without the state file of that import
        keys = {each["access_key"]: each for each in self.api("GET", "/v1/keys?user=alice")["keys"]}
        self.assertEqual(len(keys), 6)
        self.assertEqual([keys["narrow"][field] for field in ("name", "description", "expires")],
                         ["ci", "two lines", f"{day}T12:00:00.000Z"])
        self.assertEqual(json.loads(keys["narrow"]["given_policy"])["Statement"][0]["Action"], ["s3:GetObject"])
        self.assertEqual(self.api("GET", "/v1/users/minio.root-of-root")["keys"][0]["access_key"], "of-root")
        for key in ("narrow", "of-root"):
            self.assertEqual(self.api("GET", "/v1/users/" + key)["state"], "disabled")
            self.assertTrue(self.may_read(key))
            self.assertFalse(allowed(self.as_user(self.urls[1], key).put_object, Bucket="files", Key="new"))
        self.assertNotRegex(self.run_import(), "(create|replace|set|delete) (key|policy|user|.* of key)")


if __name__ == "__main__":
    skip_without(MINIO, MC)
    unittest.main()
