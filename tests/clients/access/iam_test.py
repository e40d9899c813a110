"""Amazon's IAM API with boto3 and `aws iam`, and the roles that it defines with the Security Token Service."""

import concurrent.futures
import json
import os
import subprocess
import sys
import tempfile
import typing
import unittest

from support.api import Json, eventually
from support.iam import READ, ROOT_ARN, WRITE, WithIam, WithProvider, client_of, key_of, trust
from support.oidc import CLIENT_ID
from support.program import run_drumlin
from support.sessions import allow, send
from support.world import World


class Identities(WithIam):
    SETTINGS = {"audit.file": "audit.log"}

    def test_a_user_is_the_one_of_the_admin_api(self) -> None:
        tags = [{"Key": "team", "Value": "ä <&>"}]
        made = self.iam.create_user(UserName="alice", Path="/staff/", Tags=tags)["User"]
        self.assertEqual((made["Arn"], made["Path"], made["Tags"]), ("arn:aws:iam:::user/alice", "/staff/", tags))
        self.assertEqual(self.iam.get_user(UserName="alice")["User"], made)
        self.assertEqual(self.as_root(200, "GET", "/v1/users/alice").json()["owner_id"], made["UserId"])
        self.assert_error("EntityAlreadyExists", 409, self.iam.create_user, UserName="alice")
        self.iam.tag_user(UserName="alice", Tags=[{"Key": "floor", "Value": ""}])
        self.iam.untag_user(UserName="alice", TagKeys=["team"])
        self.assertEqual(self.iam.list_user_tags(UserName="alice")["Tags"], [{"Key": "floor", "Value": ""}])
        self.iam.update_user(UserName="alice", NewPath="/guests/")
        self.assertEqual([each["UserName"] for each in self.iam.list_users(PathPrefix="/guests")["Users"]], ["alice"])
        self.iam.put_user_policy(UserName="alice", PolicyName="read", PolicyDocument=json.dumps(READ))
        self.as_root(204, "DELETE", "/v1/users/alice")
        self.assert_error("NoSuchEntity", 404, self.iam.get_user, UserName="alice")
        self.assertEqual(self.rights(self.new_user("alice")), "", "nothing is left of the earlier user")
        self.assertEqual(self.iam.get_user(UserName="alice")["User"]["Path"], "/")
        self.assertEqual(self.iam.get_user()["User"]["Arn"], ROOT_ARN)

    def test_keys(self) -> None:
        name, key = self.user()
        self.iam.attach_user_policy(UserName=name, PolicyArn="arn:aws:iam:::policy/readonly")
        for status, rights in (("Inactive", ""), ("Active", "r")):
            self.iam.update_access_key(UserName=name, AccessKeyId=key[0], Status=status)
            listed = self.iam.list_access_keys(UserName=name)["AccessKeyMetadata"]
            self.assertEqual([(each["AccessKeyId"], each["Status"]) for each in listed], [(key[0], status)])
            self.assertEqual(self.rights(key), rights)
        self.assert_error("NoSuchEntity", 404, self.iam.delete_access_key, UserName=self.user()[0], AccessKeyId=key[0])
        self.iam.detach_user_policy(UserName=name, PolicyArn="arn:aws:iam:::policy/readonly")
        self.assert_error("DeleteConflict", 409, self.iam.delete_user, UserName=name)
        self.iam.delete_access_key(UserName=name, AccessKeyId=key[0])
        self.iam.delete_user(UserName=name)

    def test_rights_come_from_inline_and_attached_policies_of_users_and_groups(self) -> None:
        name, key = self.user()
        self.iam.create_group(GroupName="team")
        self.iam.add_user_to_group(GroupName="team", UserName=name)
        self.assertEqual([each["UserName"] for each in self.iam.get_group(GroupName="team")["Users"]], [name])
        self.assertEqual(self.iam.list_groups_for_user(UserName=name)["Groups"][0]["GroupName"], "team")
        arn = self.policy(WRITE)
        for kind, holder in (("user", {"UserName": name}), ("group", {"GroupName": "team"})):
            def call(action: str, kind: str = kind, holder: Json = holder, **more: str) -> typing.Any:
                return getattr(self.iam, action.replace("*", kind))(**holder, **more)

            call("put_*_policy", PolicyName="read", PolicyDocument=json.dumps(READ))
            self.assertEqual(call("get_*_policy", PolicyName="read")["PolicyDocument"], READ)
            self.assertEqual(call("list_*_policies")["PolicyNames"], ["read"])
            self.assertEqual(self.rights(key), "r")
            call("attach_*_policy", PolicyArn=arn)
            self.assertEqual(call("list_attached_*_policies")["AttachedPolicies"][0]["PolicyArn"], arn)
            self.assertEqual(len(self.iam.list_entities_for_policy(PolicyArn=arn)[f"Policy{kind.title()}s"]), 1)
            self.assert_error("DeleteConflict", 409, self.iam.delete_policy, PolicyArn=arn)
            self.assertEqual(self.rights(key), "rw")
            call("put_*_policy", PolicyName="read", PolicyDocument=json.dumps(WRITE).replace("Allow", "Deny"))
            self.assertEqual(self.rights(key), "")
            call("delete_*_policy", PolicyName="read")
            self.assertEqual(self.rights(key), "w")
            call("detach_*_policy", PolicyArn=arn)
            self.assertEqual(self.rights(key), "")
            self.assert_error("NoSuchEntity", 404, call, "detach_*_policy", PolicyArn=arn)
            self.assert_error("NoSuchEntity", 404, call, "get_*_policy", PolicyName="read")
        self.assert_error("DeleteConflict", 409, self.iam.delete_group, GroupName="team")
        self.iam.remove_user_from_group(GroupName="team", UserName=name)
        self.iam.delete_group(GroupName="team")

    def test_the_default_version_of_a_policy_is_in_force(self) -> None:
        name, key = self.user()
        policy = {"PolicyArn": self.policy(READ)}
        self.iam.attach_user_policy(UserName=name, **policy)
        self.iam.create_policy_version(PolicyDocument=json.dumps(WRITE), **policy)
        self.assertEqual(self.rights(key), "r")
        self.iam.set_default_policy_version(VersionId="v2", **policy)
        self.assertEqual(self.rights(key), "w")
        self.assertEqual(self.as_root(200, "GET", "/v1/policies/" + policy["PolicyArn"].split("/")[1]).json(), WRITE)
        self.assertEqual(self.iam.get_policy_version(VersionId="v1", **policy)["PolicyVersion"]["Document"], READ)
        self.assert_error("DeleteConflict", 409, self.iam.delete_policy_version, VersionId="v2", **policy)
        self.iam.delete_policy_version(VersionId="v1", **policy)
        again = {"PolicyDocument": json.dumps(READ), "SetAsDefault": True, **policy}
        for _ in range(4):
            self.iam.create_policy_version(**again)
        self.assert_error("LimitExceeded", 409, self.iam.create_policy_version, **again)
        listed = self.iam.list_policy_versions(**policy)["Versions"]
        self.assertEqual({each["VersionId"]: each["IsDefaultVersion"] for each in listed},
                         {"v2": False, "v3": False, "v4": False, "v5": False, "v6": True})
        self.assertEqual(self.rights(key), "r")
        self.assertEqual(self.iam.get_policy(**policy)["Policy"]["AttachmentCount"], 1)

    def test_lists_have_pages(self) -> None:
        names = [f"page{i}" for i in range(5)]
        for name in names:
            self.iam.create_group(GroupName=name, Path="/paged/")
        pages = self.iam.get_paginator("list_groups").paginate(PathPrefix="/paged/", PaginationConfig={"PageSize": 2})
        self.assertEqual([[each["GroupName"] for each in page["Groups"]] for page in pages],
                         [names[:2], names[2:4], names[4:]])
        for scope, listed in (("AWS", True), ("Local", False)):
            policies = self.iam.list_policies(Scope=scope)["Policies"]
            self.assertEqual("writeonly" in [each["PolicyName"] for each in policies], listed)

    def test_what_is_not_obeyed_is_refused(self) -> None:
        name = self.user()[0]
        self.invalid("PermissionsBoundary", self.iam.create_user, UserName="bounded",
                     PermissionsBoundary=self.policy(READ))
        self.invalid("UserName is", self.iam.create_user, UserName="role:x")
        self.invalid("path", self.iam.create_user, UserName="bounded", Path="staff")
        self.assert_error("NoSuchEntity", 404, self.iam.get_user, UserName="bounded")
        self.invalid("NewUserName is", self.iam.update_user, UserName=name, NewUserName="role:x")
        self.invalid("CreateLoginProfile", self.iam.create_login_profile, "InvalidAction", UserName=name, Password="x")
        self.invalid("s3:GetObjekt", self.iam.put_user_policy, "MalformedPolicyDocument", UserName=name, PolicyName="p",
                     PolicyDocument=json.dumps(allow("s3:GetObjekt")))
        self.assert_error("NoSuchEntity", 404, self.iam.attach_user_policy, UserName=name,
                          PolicyArn="arn:aws:iam::aws:policy/AdministratorAccess")
        self.assert_error("LimitExceeded", 409, self.iam.tag_user, UserName=name,
                          Tags=[{"Key": str(i), "Value": ""} for i in range(51)])
        url = self.iam.generate_presigned_url("create_user", {"UserName": "by-get"}, HttpMethod="GET")
        self.assertIn(b"by POST", send("GET", url, None, None, self.world.cluster.trust()).body)
        unsigned = send("GET", self.world.nodes[0].s3 + "/?Action=ListUsers&Version=2010-05-08", None, None,
                        self.world.cluster.trust())
        self.assertEqual(unsigned.status, 403)

    def test_admin_actions_authorize_and_the_audit_log_records(self) -> None:
        name, key = self.user()
        own = self.client("iam", key)
        self.assert_error("AccessDenied", 403, own.list_users)
        self.iam.put_user_policy(UserName=name, PolicyName="p",
                                 PolicyDocument=json.dumps(allow("*", "admin:ViewUsers")))
        self.assertEqual(own.get_user()["User"]["UserName"], name)
        self.assert_error("AccessDenied", 403, own.attach_user_policy, UserName=name,
                          PolicyArn="arn:aws:iam:::policy/admin")
        self.iam.put_user_policy(UserName=name, PolicyName="p", PolicyDocument=json.dumps(allow("admin:ManageUsers")))
        second = key_of(own.create_access_key())

        def log() -> str:
            with open(os.path.join(self.world.nodes[0].data, "audit.log"), encoding="utf-8") as file:
                return file.read()

        eventually(lambda: second[0] in log())
        lines = [each for each in map(json.loads, log().splitlines()) if each["user"] == name]
        self.assertEqual([(each["action"], each["result"], each["resource"], each.get("keys")) for each in lines],
                         [("iam:ListUsers", "denied", "", None),
                          ("iam:AttachUserPolicy", "denied", f"user/{name}", ["policy/admin"]),
                          ("iam:CreateAccessKey", "success", f"user/{name}", [second[0]])])
        self.assertNotIn(second[1], log())

    def test_a_tenant_sees_only_itself(self) -> None:
        tenant, key = self.tenant_admin()
        own = self.client("iam", key)
        outsider, arn, role = self.user()[0], self.policy(READ), self.role(trust("*"))
        self.assertEqual(own.create_user(UserName=outsider)["User"]["Arn"], f"arn:aws:iam:::user/{tenant}/{outsider}")
        self.assertEqual([each["UserName"] for each in own.list_users()["Users"]], ["admin", outsider])
        self.assertEqual(own.list_access_keys(UserName=outsider)["AccessKeyMetadata"], [])
        self.assert_error("NoSuchEntity", 404, own.get_policy, PolicyArn=arn)
        self.assert_error("NoSuchEntity", 404, own.get_user, UserName=f"default/{outsider}")
        self.assertEqual(self.rights(self.assume(role["Arn"], key)), "", "the role of another tenant is not used")
        inner = self.role(trust({"AWS": f"arn:aws:iam:::user/{tenant}/admin"}), own)
        session = self.assume(inner["Arn"], key)
        self.assertIn(f"assumed-role/{tenant}/{inner['RoleName']}/",
                      self.client("sts", session).get_caller_identity()["Arn"])
        self.assertEqual(self.rights(session), "", "its policy opens no bucket of another tenant")

    def test_the_aws_command(self) -> None:
        def aws(*words: str) -> str:
            command = [sys.executable, os.path.join(os.path.dirname(sys.executable), "aws"), "iam", *words,
                       "--endpoint-url", self.world.nodes[0].s3]
            done = subprocess.run(command, env=self.world.environment(), capture_output=True, text=True, timeout=120,
                                  check=False)
            self.assertEqual(done.returncode, 0, done.stderr)
            return done.stdout

        aws("create-user", "--user-name", "by-cli")
        aws("attach-user-policy", "--user-name", "by-cli", "--policy-arn", "arn:aws:iam:::policy/readwrite")
        self.assertEqual(self.rights(key_of(json.loads(aws("create-access-key", "--user-name", "by-cli")))), "rw")


class Roles(WithIam):
    def test_a_session_has_the_rights_of_the_role_and_not_the_callers(self) -> None:
        name, key = self.user()
        self.iam.attach_user_policy(UserName=name, PolicyArn=self.policy(WRITE))
        role = self.role(trust({"AWS": f"arn:aws:iam:::user/{name}"}), Path="/jobs/")
        named = {"RoleName": role["RoleName"]}
        session = self.assume(role["Arn"], key)
        self.assertEqual(self.rights(session), "r")
        self.assertEqual(self.rights(self.assume(f"arn:aws:iam::000000000000:role/jobs/{role['RoleName']}", key)), "r")
        self.assertEqual(self.rights(self.assume("arn:aws:iam:::role/none-such", key)), "w")
        for other in (self.user()[1], None):
            self.assert_error("AccessDenied", 403, self.assume, role["Arn"], other)
        self.assert_error("AccessDenied", 403, self.assume, "arn:aws:iam:::role/none-such", session)
        self.iam.attach_role_policy(PolicyArn="arn:aws:iam:::policy/writeonly", **named)
        self.assertEqual(self.rights(session), "rw")
        self.assertEqual(self.rights(self.assume(role["Arn"], key, Policy=json.dumps(WRITE))), "w")
        self.iam.update_access_key(UserName=name, AccessKeyId=key[0], Status="Inactive")
        self.assertEqual(self.rights(session), "")

    def test_a_role_without_policies_may_do_nothing_and_its_sessions_end_with_it(self) -> None:
        document = json.dumps(trust({"AWS": ROOT_ARN}))
        self.iam.create_user(UserName="twin")
        arn = self.iam.create_role(RoleName="twin", AssumeRolePolicyDocument=document)["Role"]["Arn"]
        session = self.assume(arn)
        self.assert_error("AccessDenied", 403, self.client("s3", session).create_bucket, Bucket="of-the-role")
        self.assert_error("AccessDenied", 403, self.client("iam", session).list_users)
        self.as_root(400, "POST", "/v1/users/role:twin/keys")
        self.iam.delete_role(RoleName="twin")
        self.iam.create_role(RoleName="twin", AssumeRolePolicyDocument=document)
        self.iam.attach_role_policy(RoleName="twin", PolicyArn="arn:aws:iam:::policy/readonly")
        self.assertEqual((self.rights(session), self.rights(self.assume(arn))), ("", "r"))
        self.as_root(204, "POST", "/v1/users/role:twin/disable")
        self.assert_error("AccessDenied", 403, self.assume, arn)

    def test_a_bucket_policy_names_a_role(self) -> None:
        role = self.role(trust("*"))
        policy = {**WRITE, "Statement": {**WRITE["Statement"][0], "Principal": {"AWS": role["Arn"]}}}
        self.s3.put_bucket_policy(Bucket="shared", Policy=json.dumps(policy))
        self.addCleanup(self.s3.delete_bucket_policy, Bucket="shared")
        key = self.user()[1]
        self.assertEqual((self.rights(key), self.rights(self.assume(role["Arn"], key))), ("", "rw"))

    def test_conditions_denials_and_durations(self) -> None:
        document = trust("*", Condition={"StringEquals": {"sts:ExternalId": "agreed"},
                                         "IpAddress": {"aws:SourceIp": "127.0.0.0/8"}})
        role = self.role(document)
        self.assertEqual(role["AssumeRolePolicyDocument"], document)
        for wrong in ({}, {"ExternalId": "other"}):
            self.assert_error("AccessDenied", 403, self.assume, role["Arn"], **wrong)
        self.invalid("MaxSessionDuration", self.assume, arn=role["Arn"], ExternalId="agreed", DurationSeconds=3601)
        self.iam.update_role(RoleName=role["RoleName"], MaxSessionDuration=7200)
        self.assume(role["Arn"], ExternalId="agreed", DurationSeconds=7200)
        document["Statement"].append({"Effect": "Deny", "Principal": {"AWS": ROOT_ARN}, "Action": "sts:*"})
        self.iam.update_assume_role_policy(RoleName=role["RoleName"], PolicyDocument=json.dumps(document))
        self.assert_error("AccessDenied", 403, self.assume, role["Arn"], ExternalId="agreed")

    def test_malformed_trust_policies(self) -> None:
        for document, words in ((READ, "Resource"), (trust("*", "s3:GetObject"), "s3:GetObject"), ({}, "Statement"),
                                (trust({"AWS": "arn:aws:iam::123456789012:root"}), "123456789012"),
                                (trust({"Federated": "example.com"}), "oidc-provider"),
                                (trust("*", Condition={"StringNotEquals": {"id.test:sub": "x"}}), "id.test:sub")):
            self.invalid(words, self.iam.create_role, "MalformedPolicyDocument", RoleName="malformed",
                         AssumeRolePolicyDocument=json.dumps(document))


class WebIdentities(WithProvider):
    def test_the_trust_policy_selects_tokens(self) -> None:
        role = self.role(self.trust)
        self.assert_error("InvalidIdentityToken", 400, self.exchange, role)
        named = self.add_provider()
        self.addCleanup(self.iam.delete_open_id_connect_provider, **named)
        self.assertEqual(self.iam.list_open_id_connect_providers()["OpenIDConnectProviderList"],
                         [{"Arn": f"arn:aws:iam:::oidc-provider/{self.host}"}])
        self.assertEqual(self.rights(self.exchange(role, policy="readwrite")), "r", "claims add no policies")
        self.assertEqual(self.iam.list_users()["Users"], [])
        self.assert_error("AccessDenied", 403, self.exchange, role, "repo:other/site")
        self.assert_error("AccessDenied", 403, self.exchange, self.role(trust("*", "sts:*")))
        self.assert_error("AccessDenied", 403, self.assume, role["Arn"])
        self.assert_error("ExpiredTokenException", 400, self.exchange, role, exp=1)
        wanted, signed = (self.provider.token(sub=sub).rpartition(".") for sub in ("repo:acme/site", "other"))
        self.assert_error("InvalidIdentityToken", 400, self.exchange, role, token=f"{wanted[0]}.{signed[2]}")
        self.iam.add_client_id_to_open_id_connect_provider(ClientID="second", **named)
        self.iam.remove_client_id_from_open_id_connect_provider(ClientID=CLIENT_ID, **named)
        self.assertEqual(self.iam.get_open_id_connect_provider(**named)["ClientIDList"], ["second"])
        self.exchange(role, aud="second")
        self.assert_error("InvalidIdentityToken", 400, self.exchange, role)

    def test_a_tenant_uses_only_issuers_that_the_operator_has_approved(self) -> None:
        self.invalid("https", self.iam.create_open_id_connect_provider, Url=f"http://{self.host}")
        own = self.client("iam", self.tenant_admin()[1])
        self.assert_error("AccessDenied", 403, own.create_open_id_connect_provider, **self.described)
        named, role = self.add_provider(), self.role(self.trust, own)
        self.assert_error("InvalidIdentityToken", 400, self.exchange, role)
        own.create_open_id_connect_provider(**self.described)
        self.exchange(role)
        self.iam.delete_open_id_connect_provider(**named)
        self.assert_error("InvalidIdentityToken", 400, self.exchange, role)


class ThreeNodes(WithIam):
    NODES = 3

    def test_concurrent_changes_of_one_user_all_take_effect(self) -> None:
        name = self.user()[0]
        clients = [self.client("iam", node=node) for node in range(3)]
        names = [f"p{i:02}" for i in range(12)]
        with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
            list(pool.map(lambda i: clients[i % 3].put_user_policy(UserName=name, PolicyName=names[i],
                                                                   PolicyDocument=json.dumps(READ)), range(len(names))))
        self.assertEqual(clients[2].list_user_policies(UserName=name)["PolicyNames"], names)

    def test_a_new_role_is_used_on_all_nodes_and_after_a_restore(self) -> None:
        name, key = self.user()
        self.iam.put_user_policy(UserName=name, PolicyName="write", PolicyDocument=json.dumps(WRITE))
        role = self.role(trust("*"), Tags=[{"Key": "a", "Value": "b"}])
        asked = {"RoleArn": role["Arn"], "RoleSessionName": "job"}
        self.assertEqual(self.rights(key_of(self.client("sts", node=1).assume_role(**asked)), node=2), "r")
        deleted = self.role(trust("*"))
        self.as_root(204, "DELETE", f"/v1/users/role:{deleted['RoleName']}")
        with tempfile.TemporaryDirectory() as place, World() as new:
            for command, world in (("backup", self.world), ("restore", new)):
                run_drumlin(command, place, node=world.nodes[0], check=True)
            self.assertEqual(client_of(new, "iam").get_role(RoleName=role["RoleName"])["Role"], role)
            self.assertEqual(self.rights(key, new), "w")
            self.assertEqual(self.rights(key_of(client_of(new, "sts", key).assume_role(**asked)), new), "r")
            self.assert_error("AccessDenied", 403, client_of(new, "sts").assume_role, RoleArn=deleted["Arn"],
                              RoleSessionName="job")


class BeforeTheUpgradeEnds(WithIam):
    SETTINGS = {"cluster.features": "13"}

    def test_nothing_new_is_stored(self) -> None:
        self.assert_error("NotImplemented", 501, self.iam.create_role, RoleName="early",
                          AssumeRolePolicyDocument=json.dumps(trust("*")))
        self.assertEqual(self.iam.list_roles()["Roles"], [])


if __name__ == "__main__":
    unittest.main()
