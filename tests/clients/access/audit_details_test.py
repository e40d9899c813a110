"""What the audit log says beyond a request's head, which damage `verify` finds, and what the logs escape."""

import datetime
import json
import os
import signal
import subprocess
import tempfile
import typing
import unittest
import urllib.parse

import botocore.auth
import botocore.awsrequest
import botocore.credentials
from support import audit, sso
from support.api import Json, basic, eventually
from support.oidc import ACCOUNTS, CLIENT_ID, Provider
from support.sessions import allow, send
from support.world import BINARY, REGION, cluster, new_client

CONTROLS = "\u2028\u2029\u0085\u202e\u2066\u200f"


class WithLines(audit.WithAudit):
    def line_of(self, answer: typing.Any) -> Json:
        """`answer`: of boto3, or of the API port."""
        wanted = (answer["ResponseMetadata"]["RequestId"] if isinstance(answer, dict)
                  else answer.headers["x-amz-request-id"])
        eventually(lambda: wanted in self.file.read_text())
        return next(each for each in self.lines() if each["request_id"] == wanted)

    def client(self, service: str, key: tuple[str, str]) -> typing.Any:
        return new_client(service, endpoint_url=self.node.s3, region_name=REGION, aws_access_key_id=key[0],
                          aws_secret_access_key=key[1])

    def user_with(self, policy: Json) -> tuple[str, str]:
        key = self.new_user("alice")
        self.as_root(204, "PUT", "/v1/policies/given", policy)
        self.as_root(204, "PUT", "/v1/users/alice/policies/given")
        return key


class Details(WithLines):
    def test_each_key_of_delete_objects_has_its_result(self) -> None:
        self.start()
        policy = allow("s3:*")
        policy["Statement"].append({"Effect": "Deny", "Action": "s3:DeleteObject",
                                    "Resource": "arn:aws:s3:::bucket/kept*"})
        alice = self.client("s3", self.user_with(policy))
        for keys, result, results in ((["kept1", "kept2"], "denied", ["denied", "denied"]),
                                      (["free", "kept"], "partial", ["success", "denied"]),
                                      (["free"], "success", None)):
            line = self.line_of(alice.delete_objects(Bucket="bucket", Delete={"Objects": [{"Key": k} for k in keys]}))
            self.assertEqual((line["result"], line.get("results"), len(line["keys"])), (result, results, len(keys)))

    def test_the_source_is_the_one_that_was_read(self) -> None:
        self.start()
        self.s3.put_bucket_versioning(Bucket="bucket", VersioningConfiguration={"Status": "Enabled"})
        version = self.s3.put_object(Bucket="bucket", Key="a b", Body=b"x")["VersionId"]
        self.s3.create_bucket(Bucket="plain")
        self.s3.put_object(Bucket="plain", Key="a?b", Body=b"x")
        for path, name, sent, logged in (
                ("/bucket/copy", "x-amz-copy-source", "bucket/a+b", "bucket/a b"),
                ("/bucket/copy", "x-amz-copy-source", f"bucket/a%20b?version%49d={version}",
                 f"bucket/a b?versionId={version}"),
                ("/plain/moved?renameObject", "x-amz-rename-source", "/plain/a?b", "plain/a?b")):
            headers = self.world.signed("PUT", path, b"", {name: sent})
            line = self.line_of(send("PUT", self.node.s3 + path, headers, b""))
            self.assertEqual((line["status"], line["source"]), (200, logged))

    def test_batches_and_transactions(self) -> None:
        self.start()
        self.as_root(201, "PUT", "/v1/kv/things")
        written = self.as_root(204, "PUT", "/v1/kv/things/a", b"1")
        self.assertEqual(f'"{self.line_of(written)["version"]}"', written.headers["ETag"])
        failing, fine = {"key": "a", "value": "2", "absent": True}, {"key": "b", "value": "2"}
        line = self.line_of(self.as_root(200, "POST", "/v1/batch", {"namespace": "things", "operations": [failing]}))
        self.assertEqual((line["result"], line["results"]), ("failed", ["failed"]))
        answer = self.as_root(200, "POST", "/v1/batch",
                              {"namespace": "things", "operations": [{"key": "a"}, failing, fine]})
        line = self.line_of(answer)
        self.assertEqual((line["result"], line["results"], line["versions"], line.get("reads")),
                         ("partial", ["failed", "success"], ["", str(answer.json()["results"][2]["version"])], None))
        self.put("original")
        copy = {"bucket": "bucket", "key": "copy", "copy_from": {"bucket": "bucket", "key": "original"}}
        line = self.line_of(self.as_root(200, "POST", "/v1/transactions",
                                         {"writes": [{"namespace": "things", **fine}, copy]}))
        self.assertEqual((line["keys"], line["sources"]), (["/v1/kv/things/b", "bucket/copy"], ["", "bucket/original"]))
        alice = {"Authorization": basic(self.new_user("alice"))}
        for path, field, read, name in (("/v1/batch", "operations", {"key": "a"}, "a"),
                                        ("/v1/transactions", "reads", {"key": "a"}, "a"),
                                        ("/v1/transactions", "reads", {"prefix": "p"}, "p*"),
                                        ("/v1/transactions", "conditions", {"key": "c", "absent": True}, "c")):
            line = self.line_of(self.ask(403, "POST", path, alice, {"namespace": "things", field: [read]}))
            self.assertEqual((line["result"], line["reads"]), ("denied", ["/v1/kv/things/" + name]))

    def test_versions_and_a_governance_bypass(self) -> None:
        self.start()
        self.s3.create_bucket(Bucket="locked", ObjectLockEnabledForBucket=True)
        named = {"Bucket": "locked", "Key": "k"}
        until = datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=1)
        puts = [self.s3.put_object(**named, ObjectLockMode="GOVERNANCE", ObjectLockRetainUntilDate=until)
                for _ in range(3)]
        for made in (puts[0], self.s3.copy_object(**named, CopySource=named, MetadataDirective="REPLACE"),
                     self.s3.delete_object(**named)):
            line = self.line_of(made)
            self.assertEqual((line["version"], line.get("bypass_governance")), (made["VersionId"], None))
        deleted = self.s3.delete_objects(Bucket="locked", Delete={"Objects": [{"Key": "k"}]})
        self.assertEqual(self.line_of(deleted)["versions"], [deleted["Deleted"][0]["DeleteMarkerVersionId"]])
        first, second, third = (each["VersionId"] for each in puts)
        for answer in (self.s3.delete_object(**named, VersionId=first, BypassGovernanceRetention=True),
                       self.s3.put_object_retention(**named, VersionId=second, Retention={},
                                                    BypassGovernanceRetention=True),
                       self.s3.delete_objects(Bucket="locked", Delete={"Objects": [{"Key": "k", "VersionId": third}]},
                                              BypassGovernanceRetention=True)):
            line = self.line_of(answer)
            self.assertEqual((line["result"], line["bypass_governance"]), ("success", True))

    def test_the_text_of_each_kind_of_policy_and_no_secret(self) -> None:
        self.start()
        policy = allow("s3:GetObject")
        policy["Statement"][0]["Resource"] = [f"arn:aws:s3:::bucket/{number:060}" for number in range(50)]
        small, root = allow("s3:GetObject"), {"AWS": "arn:aws:iam:::root"}
        trust = {"Version": "2012-10-17",
                 "Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": root}]}
        public = allow("s3:GetObject", resource="arn:aws:s3:::bucket/*")
        public["Statement"][0]["Principal"] = "*"
        key = self.new_user("alice")
        iam, sts = (self.client(service, self.root_key()) for service in ("iam", "sts"))
        made = self.as_root(201, "POST", "/v1/users/alice/keys",
                            {"access_key": "chosen", "secret_key": "a-chosen-secret", "policy": json.dumps(small)})
        for answer, wanted in (
                (self.as_root(204, "PUT", "/v1/policies/long", policy), policy),
                (made, small),
                (self.as_root(204, "POST", f"/v1/keys/{key[0]}/update", {"policy": json.dumps(small)}), small),
                (self.s3.put_bucket_policy(Bucket="bucket", Policy=json.dumps(public)), public),
                (iam.create_policy(PolicyName="managed", PolicyDocument=json.dumps(policy)), policy),
                (iam.put_user_policy(UserName="alice", PolicyName="inline", PolicyDocument=json.dumps(small)), small),
                (iam.create_role(RoleName="role", AssumeRolePolicyDocument=json.dumps(trust)), trust),
                (iam.update_assume_role_policy(RoleName="role", PolicyDocument=json.dumps(trust)), trust),
                (sts.assume_role(RoleArn="arn:aws:iam:::role/role", RoleSessionName="job", Policy=json.dumps(small)),
                 small)):
            self.assertEqual([json.loads(each) for each in self.line_of(answer)["policies"]], [wanted])
        refused = self.assert_error("AccessDenied", 403, self.client("iam", key).create_policy, PolicyName="other",
                                    PolicyDocument=json.dumps(small))
        self.assertNotIn("policies", self.line_of(refused))
        self.assertNotIn("a-chosen-secret", self.file.read_text())

    def test_a_parameter_that_the_action_ignores_is_no_policy(self) -> None:
        self.start()
        root = botocore.credentials.Credentials(*self.root_key())
        for service, form in (("sts", "Version=2011-06-15&Action=GetSessionToken&PolicyDocument=invented"),
                              ("iam", "Version=2010-05-08&Action=CreateUser&UserName=bob&PolicyDocument=invented")):
            request = botocore.awsrequest.AWSRequest("POST", self.node.s3 + "/", data=form,
                                                     headers={"Content-Type": "application/x-www-form-urlencoded"})
            botocore.auth.SigV4Auth(root, service, REGION).add_auth(request)
            self.assertNotIn("policies", self.line_of(send("POST", request.url, dict(request.headers), form.encode())))
        self.assertIn(("sts:GetSessionToken", 200), [(each["action"], each["status"]) for each in self.lines()])


class Escapes(WithLines):
    def command(self, *arguments: str) -> str:
        done = subprocess.run([BINARY, *arguments, "--config", self.node.config], capture_output=True, timeout=60,
                              check=False)
        out = (done.stdout + done.stderr).decode()
        self.assertFalse(set(CONTROLS) & set(out), ascii(out))
        return out

    def test_the_audit_log_and_the_command_line(self) -> None:
        self.start()
        key = f"a{CONTROLS}ü"
        self.assertEqual(self.line_of(self.s3.put_object(Bucket="bucket", Key=key))["resource"], "bucket/" + key)
        self.assertFalse(set(CONTROLS) & set(self.file.read_text()))
        self.assert_intact()
        self.as_root(201, "PUT", "/v1/kv/things")
        for each in (key, "plain ü"):
            self.as_root(204, "PUT", "/v1/kv/things/" + urllib.parse.quote(each), b"")
        listed = self.command("kv", "list", "things").splitlines()
        self.assertEqual([json.loads(listed[0]), *listed[1:]], [key, "plain ü"])
        self.assertEqual(json.loads(self.command("kv", "list", "things", "--json").splitlines()[0])["key"], key)
        self.assertIn("\\u202e", self.command("kv", "get", "things", key + "-absent"))

    def test_the_log_of_the_node_and_the_access_log(self) -> None:
        self.start()
        self.s3.create_bucket(Bucket="logs")
        self.s3.put_bucket_logging(Bucket="bucket", BucketLoggingStatus={
            "LoggingEnabled": {"TargetBucket": "logs", "TargetPrefix": ""}})
        send("GET", self.node.s3 + "/?Action=" + urllib.parse.quote("Marked" + CONTROLS))
        eventually(lambda: "Marked" in self.node.log_tail(1000))
        self.assertIn("Marked\\u2028\\u2029\\u0085\\u202e", self.node.log_tail(1000))
        self.restart(signal.SIGTERM)  # so that it knows the setting
        send("GET", self.node.s3 + "/bucket/" + urllib.parse.quote(CONTROLS),
             {"User-Agent": CONTROLS.encode().decode("latin-1")})
        self.restart(signal.SIGTERM)  # which writes the lines
        text = b"".join(self.s3.get_object(Bucket="logs", Key=each["Key"])["Body"].read()
                        for each in self.s3.list_objects_v2(Bucket="logs")["Contents"])
        self.assertTrue(text.isascii() and text.count(urllib.parse.quote(CONTROLS).encode()) == 3, text)


class Damage(WithLines):
    def append(self, junk: bytes) -> None:
        with self.file.open("ab") as file:
            file.write(junk)

    def rotate(self, create: bool = False) -> None:
        self.file.rename(self.file.with_suffix(".old"))
        if create:
            self.file.touch()

    def damages(self) -> dict[str, typing.Callable[[], object]]:
        def replace() -> None:
            self.file.with_suffix(".old").replace(self.file)

        return {"emptied": lambda: os.truncate(self.file, 0),
                "cut": lambda: os.truncate(self.file, self.file.read_bytes().rindex(b'{"time"')),
                "replaced": replace,
                "a line of junk": lambda: self.append(b"junk\n"),
                "junk": lambda: self.append(b'{"user":"forged"}')}

    def begin_new_file(self) -> None:
        self.rotate()
        self.settle()
        self.assert_intact()

    def test_while_the_node_runs(self) -> None:
        self.start()
        for name, damage in self.damages().items():
            with self.subTest(name):
                self.begin_new_file()
                damage()
                self.assert_broken("")
                self.settle()
                self.assert_broken("")
                self.restart(signal.SIGTERM)
                self.assert_broken("")
                self.assert_broken("", self.file)

    def test_while_the_node_is_stopped(self) -> None:
        self.start()
        for name, damage in self.damages().items():
            with self.subTest(name):
                self.begin_new_file()
                self.restart(signal.SIGTERM, damage)
                self.settle()
                self.assert_broken("")
                self.assert_broken("", self.file)

    def test_rotation_and_crashes_are_no_damage(self) -> None:
        self.start()
        self.rotate(create=True)
        self.settle()
        self.assert_intact()
        self.rotate(create=True)
        self.restart(signal.SIGTERM)
        self.assert_intact()
        self.restart(signal.SIGTERM, self.rotate)
        self.assert_intact()
        self.assert_intact(self.file.with_suffix(".old"), self.file)
        self.restart(signal.SIGKILL, lambda: self.append(b'{"ti' + bytes(96)))
        self.assert_intact()
        self.assertIn("an incomplete line of 100 bytes", [each["resource"] for each in self.lines()])


class Tokens(sso.WithProvider):
    @classmethod
    def setUpClass(cls) -> None:
        directory = cls.enterClassContext(tempfile.TemporaryDirectory())
        certificate, key = os.path.join(directory, "certificate"), os.path.join(directory, "key")
        cluster.make_certificate(certificate, key)
        cls.provider = cls.enterClassContext(Provider(tls=(certificate, key)))
        cls.SETTINGS = {"oidc.providers": cls.provider.entry(), "oidc.ca_file": certificate, "audit.file": "audit.log"}
        super().setUpClass()

    def audit_log(self) -> str:
        with open(os.path.join(self.world.nodes[0].data, "audit.log"), encoding="utf-8") as file:
            return file.read()

    def lines_of(self, subject: str, count: int) -> list[Json]:
        def found() -> list[Json]:
            return [each for each in map(json.loads, self.audit_log().split("\n")[:-1])
                    if (each.get("issuer"), each.get("subject")) == (self.provider.issuer, subject)]

        eventually(lambda: len(found()) >= count)
        return found()

    def test_a_refused_token_names_its_subject_if_it_is_valid(self) -> None:
        token = self.provider.token(sub="without-groups")
        forged = self.provider.token(sub="forged").rpartition(".")[0] + "." + token.rpartition(".")[2]
        self.refused(forged, "verifies")
        self.ask(403, "GET", "/v1/kv", sso.bearer(token))
        self.assert_error("AccessDenied", 403, self.assume, token)
        host = self.provider.issuer.removeprefix("https://")
        iam, sts = (new_client(service, endpoint_url=self.world.nodes[0].s3, region_name=REGION,
                               verify=self.world.cluster.ca, aws_access_key_id=self.root_key()[0],
                               aws_secret_access_key=self.root_key()[1]) for service in ("iam", "sts"))
        provider = iam.create_open_id_connect_provider(Url=self.provider.issuer, ClientIDList=[CLIENT_ID])
        role = iam.create_role(RoleName="job", AssumeRolePolicyDocument=json.dumps({
            "Version": "2012-10-17",
            "Statement": [{"Effect": "Allow", "Action": "sts:AssumeRoleWithWebIdentity",
                           "Principal": {"Federated": provider["OpenIDConnectProviderArn"]},
                           "Condition": {"StringEquals": {host + ":sub": "another"}}}]}))["Role"]
        self.assert_error("AccessDenied", 403, sts.assume_role_with_web_identity, RoleArn=role["Arn"],
                          RoleSessionName="job", WebIdentityToken=token)
        self.assertEqual([each["result"] for each in self.lines_of("without-groups", 3)], ["denied"] * 3)
        self.assertNotIn("forged", self.audit_log())

    def test_a_browser_that_creates_a_user_and_is_refused_later(self) -> None:
        self.single_sign_on("admin")
        self.as_root(204, "POST", "/v1/users/admin@corp/disable")
        self.failed(self.single_sign_on("admin"), "disabled")
        self.assertEqual([(each["result"], each.get("created_user")) for each in self.lines_of("admin", 2)],
                         [("success", "admin@corp"), ("denied", None)])

    def test_a_first_read_that_creates_a_user_has_a_line(self) -> None:
        for subject, target in (("first", "/v1/kv"), ("second", "/v1/s3/shared/k")):
            token = self.provider.token(sub=subject, groups=ACCOUNTS["developer"]["groups"])
            for _ in range(2):
                self.ask(200, "GET", target, sso.bearer(token))
            self.ask(403, "GET", "/v1/users", sso.bearer(token))
            self.assertEqual([(each["result"], each.get("created_user")) for each in self.lines_of(subject, 2)],
                             [("success", subject + "@corp"), ("denied", None)])


if __name__ == "__main__":
    unittest.main()
