"""Denials of IAM and STS actions, misspelt roles, the forms of ARNs, warnings, renames, and auth.strict."""

import json
import tempfile
import typing
import unittest

from support import iam
from support.api import Json, at_newest_level, eventually
from support.iam import READ, ROOT_ARN, WRITE, Key, WithIam, key_of, trust
from support.oidc import CLIENT_ID, Provider
from support.program import run_drumlin
from support.sessions import allow

ACCOUNT = "111122223333"
ANY_ROLE = "arn:aws:iam::000000000000:role/any"
GITHUB = "token.actions.githubusercontent.com"
WARNING = "x-drumlin-warning"


def document(*statements: Json) -> Json:
    return {"Version": "2012-10-17", "Statement": list(statements)}


def deny(action: str, resource: str = "*", **more: typing.Any) -> Json:
    return {"Effect": "Deny", "Action": action, "Resource": resource, **more}


def on_reads(effect: str, principal: Json | str = "*", **condition: Json) -> Json:
    return {**READ["Statement"][0], "Effect": effect, "Principal": principal, "Condition": condition}


def warning_in(answer: Json) -> str:
    return str(answer["ResponseMetadata"]["HTTPHeaders"].get(WARNING, ""))


class WithPolicies(WithIam):
    def put(self, user: str, *statements: Json) -> Json:
        answer: Json = self.iam.put_user_policy(UserName=user, PolicyName="p",
                                                PolicyDocument=json.dumps(document(*statements)))
        return answer

    def user_with(self, *statements: Json, path: str = "/") -> tuple[str, Key]:
        name = self.name()
        self.iam.create_user(UserName=name, Path=path)
        if statements:
            self.put(name, *statements)
        return name, key_of(self.iam.create_access_key(UserName=name))

    def share(self, *statements: Json) -> Json:
        self.addCleanup(self.s3.delete_bucket_policy, Bucket="shared")
        answer: Json = self.s3.put_bucket_policy(Bucket="shared", Policy=json.dumps(document(*statements)))
        return answer

    def denied(self, call: typing.Any, *arguments: typing.Any, **parameters: typing.Any) -> str:
        return str(self.assert_error("AccessDenied", 403, call, *arguments, **parameters)["Error"]["Message"])


class Denials(WithPolicies):
    def test_a_deny_stops_a_user_whom_the_role_trusts(self) -> None:
        name, key = self.user()
        role = self.role(trust({"AWS": f"arn:aws:iam:::user/{name}"}), Path="/team/")
        with_path = f"arn:aws:iam::{ACCOUNT}:role/team/{role['RoleName']}"
        for statement in (deny("*"), deny("sts:AssumeRole"), deny("sts:*", role["Arn"]), deny("sts:*", with_path),
                          deny("sts:*", Condition={"StringEquals": {"sts:RoleSessionName": "job"}})):
            self.put(name, statement)
            for arn in (role["Arn"], with_path):
                self.assertIn("statement 1 denies it", self.denied(self.assume, arn, key), statement)
        self.put(name, deny("sts:AssumeRole", "arn:aws:iam:::role/other"), deny("s3:*"))
        self.assertEqual(self.rights(self.assume(role["Arn"], key)), "r")

    def test_a_deny_stops_sessions_with_the_callers_rights(self) -> None:
        key = self.user_with(deny("*"))[1]
        sts = self.client("sts", key)
        self.denied(self.assume, ANY_ROLE, key)
        self.denied(sts.get_session_token)
        self.assertIn(":user/", sts.get_caller_identity()["Arn"])

    def test_the_policy_of_a_key_denies_but_need_not_allow(self) -> None:
        name, role = self.user()[0], self.role(trust("*"))

        def key_with(policy: Json) -> Key:
            made = self.as_root(201, "POST", f"/v1/users/{name}/keys", {"policy": json.dumps(policy)}).json()
            return made["access_key"], made["secret_key"]

        self.assertEqual(self.rights(self.assume(role["Arn"], key_with(READ))), "r")
        self.denied(self.assume, role["Arn"], key_with(document(*READ["Statement"], deny("sts:*", role["Arn"]))))

    def test_a_deny_stops_an_iam_action_of_an_administrator(self) -> None:
        administers = allow("admin:*")["Statement"][0]
        name, key = self.user_with(administers, deny("iam:CreateUser"))
        own, (boss, boss_key) = self.client("iam", key), self.user_with(path="/bosses/")
        self.denied(own.create_user, UserName="refused")
        own.create_group(GroupName=self.name())
        self.put(name, administers, deny("iam:*", "arn:aws:iam::*:user/bosses/*"))
        self.denied(own.create_access_key, UserName=boss)
        self.denied(own.get_access_key_last_used, AccessKeyId=boss_key[0])
        self.denied(own.create_user, UserName="refused", Path="/bosses/")
        self.denied(own.update_user, UserName=self.user()[0], NewPath="/bosses/")
        own.create_user(UserName=self.name())
        limited = self.assume(ANY_ROLE, Policy=json.dumps(document(administers, deny("iam:List*"))))
        self.denied(self.client("iam", limited).list_users)
        self.client("iam", limited).get_user(UserName=boss)
        self.assertIn("no effect", warning_in(self.put(name, allow("iam:*")["Statement"][0])))
        self.denied(own.list_users)

    def test_a_misspelt_or_deleted_role_never_gives_the_callers_rights(self) -> None:
        self.iam.create_role(RoleName="reader", AssumeRolePolicyDocument=json.dumps(trust("*")))
        key = self.user_with(*WRITE["Statement"])[1]
        wrong = [f"arn:aws:iam:::{rest}" for rest in ("role/Reader", "role/team/reader", "Role/reader",
                                                      "role/reader/", "role/reader ", "assumed-role/reader/job")]
        wrong.append("arn:aws-cn:iam:::role/reader")
        for caller in (None, key):
            for arn in wrong:
                self.assertIn("No role has this ARN", self.denied(self.assume, arn, caller), arn)
        self.iam.delete_role(RoleName="reader")
        for caller, rights in ((None, "rw"), (key, "w")):
            for arn in (*wrong, "arn:aws:iam:::role/reader"):
                self.denied(self.assume, arn, caller)
            for arn in (ANY_ROLE, "arn:no:such:role:here", "arn:minio:iam:::role/made-up"):
                self.assertEqual(self.rights(self.assume(arn, caller)), rights)
        self.assertNotIn("reader", str(self.iam.list_roles()["Roles"]) + str(self.iam.list_users()["Users"]))
        self.iam.create_role(RoleName="reader", AssumeRolePolicyDocument=json.dumps(trust("*")))
        self.assertEqual(self.rights(self.assume("arn:aws:iam:::role/reader")), "")
        self.iam.delete_role(RoleName="reader")

    def test_the_role_of_a_deleted_tenant_is_an_error_for_root(self) -> None:
        tenant, key = self.tenant_admin()
        arn = self.client("iam", key).create_role(RoleName="gone",
                                                  AssumeRolePolicyDocument=json.dumps(trust("*")))["Role"]["Arn"]
        self.as_root(204, "DELETE", f"/v1/users/{tenant}%2Frole:gone")
        self.denied(self.assume, arn, key)
        self.assume("arn:aws:iam:::role/gone", self.user()[1])  # other tenants learn nothing of it
        self.as_root(204, "DELETE", f"/v1/users/{tenant}%2Fadmin")
        self.as_root(204, "DELETE", f"/v1/tenants/{tenant}")
        self.denied(self.assume, arn)

    def test_a_trust_policy_denies_a_user_by_its_path(self) -> None:
        name, key = self.user_with(path="/guests/")
        policy = trust("*")
        policy["Statement"].append({"Effect": "Deny", "Action": "sts:AssumeRole",
                                    "Principal": {"AWS": f"arn:aws:iam:::user/guests/{name}"}})
        role = self.role(policy)
        self.denied(self.assume, role["Arn"], key)
        self.assume(role["Arn"], self.user()[1])
        self.invalid(role["RoleName"], self.iam.update_user, UserName=name, NewPath="/")
        self.assertIn("matches no user", warning_in(self.iam.update_assume_role_policy(
            RoleName=role["RoleName"], PolicyDocument=json.dumps(policy).replace("guests", "gusts"))))

    def test_conditions_know_the_sessions_of_a_role(self) -> None:
        role = self.role(trust("*"))
        session, user = self.assume(role["Arn"]), self.user_with(*READ["Statement"])[1]
        for key, value, users in (("aws:userid", role["RoleId"] + ":*", "r"), ("aws:userid", role["RoleId"], "r"),
                                  ("aws:PrincipalType", "AssumedRole", "r"), ("aws:PrincipalType", "User", "")):
            self.share(on_reads("Deny", StringLike={key: value}))
            self.assertEqual((self.rights(session), self.rights(user)), ("", users), value)
        self.share(on_reads("Deny", StringNotEquals={"aws:userid": role["RoleId"] + ":job"}))
        self.assertEqual((self.rights(session), self.rights(user)), ("r", ""))

    def test_a_public_provider_needs_a_condition_on_the_subject(self) -> None:
        def github(**condition: Json) -> Json:
            return trust({"Federated": f"arn:aws:iam:::oidc-provider/{GITHUB}"}, "sts:AssumeRoleWithWebIdentity",
                         Condition=condition)

        role = self.role(github(StringLike={f"{GITHUB}:sub": ["repo:acme/site:*", "repo:acme@1/site@2:*"]}))
        for policy in (github(), github(StringEquals={f"{GITHUB}:aud": "x"}),
                       github(StringLike={f"{GITHUB}:sub": "*"})):
            self.invalid(f"{GITHUB}:sub", self.role, "MalformedPolicyDocument", document=policy)
            self.invalid(f"{GITHUB}:sub", self.iam.update_assume_role_policy, "MalformedPolicyDocument",
                         RoleName=role["RoleName"], PolicyDocument=json.dumps(policy))

    def test_statements_that_never_match_are_reported(self) -> None:
        for resource in ("arn:aws:S3:::data/*", "arn:aws:s3:::/data/*"):
            policy, name = document(deny("s3:*", resource)), self.name()
            text = json.dumps(policy)
            told = [self.as_root(204, "PUT", f"/v1/policies/{name}", policy).headers[WARNING],
                    *({each["name"]: each["warnings"]
                       for each in self.as_root(200, "GET", "/v1/policies").json()["policies"]}[name]),
                    warning_in(self.iam.create_policy(PolicyName=self.name(), PolicyDocument=text)),
                    warning_in(self.put(self.user()[0], *policy["Statement"])),
                    warning_in(self.client("sts").assume_role(RoleArn=ANY_ROLE, RoleSessionName="job", Policy=text))]
            made = self.as_root(201, "POST", f"/v1/users/{self.user()[0]}/keys", {"policy": text})
            told.append(made.headers[WARNING])
            with tempfile.NamedTemporaryFile("w") as file:
                file.write(text)
                file.flush()
                for words in (["put", name, file.name, "--config", self.world.nodes[0].config],
                              ["simulate", file.name, "--action", "s3:GetObject", "--resource", "data/k"]):
                    told.append(run_drumlin("admin", "policy", *words).stderr)
            self.assertEqual([f'statement 1: the resource "{resource}" never matches' in each for each in told],
                             [True] * 8, told)
        self.assertIn("aws:sourcevpc", warning_in(self.share(on_reads("Deny", StringLike={"aws:SourceVpc": "*"}))))
        self.assertEqual(warning_in(self.share(on_reads("Deny"))), "")
        self.assertIsNone(self.as_root(204, "PUT", "/v1/policies/sound", READ).headers[WARNING])


class AsAtAws(WithPolicies):
    def test_the_managed_policies_for_s3(self) -> None:
        for policy, rights in (("AmazonS3ReadOnlyAccess", "r"), ("AmazonS3FullAccess", "rw")):
            (name, key), arn = self.user(), f"arn:aws:iam::aws:policy/{policy}"
            self.iam.attach_user_policy(UserName=name, PolicyArn=arn)
            self.assertEqual(self.rights(key), rights)
            self.assertEqual(self.iam.list_attached_user_policies(UserName=name)["AttachedPolicies"],
                             [{"PolicyName": policy, "PolicyArn": arn}])
            self.assertIn(arn, [each["Arn"] for each in self.iam.list_policies(Scope="AWS")["Policies"]])
            self.iam.detach_user_policy(UserName=name, PolicyArn=arn)
            self.assertEqual(self.rights(key), "")

    def test_every_form_of_an_arn(self) -> None:
        name, key = self.user_with(path="/a/b/")
        role, policy = self.role(trust("*"), Path="/a/b/")["RoleName"], self.name()
        self.iam.create_policy(PolicyName=policy, Path="/a/b/", PolicyDocument=json.dumps(READ))
        for account in ("", "000000000000"):
            for path in ("", "a/b/"):
                user_arn, role_arn = (f"arn:aws:iam::{account}:{kind}/{path}{each}"
                                      for kind, each in (("user", name), ("role", role)))
                self.iam.get_policy(PolicyArn=f"arn:aws:iam::{account}:policy/{path}{policy}")
                self.iam.update_assume_role_policy(RoleName=role, PolicyDocument=json.dumps(trust({"AWS": user_arn})))
                self.share(on_reads("Allow", {"AWS": user_arn}), on_reads("Deny", {"AWS": role_arn}))
                self.assertEqual((self.rights(key), self.rights(self.assume(role_arn, key))), ("r", ""))
                self.share(on_reads("Allow"), on_reads("Deny", ArnEquals={"aws:PrincipalArn": user_arn}))
                self.assertEqual(self.rights(key), "")
        self.assert_error("NoSuchEntity", 404, self.iam.get_policy, PolicyArn=f"arn:aws:iam:::policy/c/{policy}")
        for arn in (f"arn:aws:iam:::user/c/{name}", f"arn:aws:iam::{ACCOUNT}:user/{name}", ACCOUNT):
            self.assert_error("MalformedPolicy", 400, self.share, on_reads("Allow", {"AWS": arn}))

    def test_a_later_tenant_does_not_take_over_a_path(self) -> None:
        name, key = self.user_with(path="/later/")
        statement = on_reads("Allow", {"AWS": f"arn:aws:iam:::user/later/{name}"})
        self.share(statement)
        self.assertEqual(self.rights(key), "r")
        self.as_root(201, "POST", "/v1/tenants", {"name": "later"})
        self.as_root(201, "POST", "/v1/users", {"name": f"later/{name}"})
        twin = self.as_root(201, "POST", f"/v1/users/later%2F{name}/keys").json()
        self.assertEqual((self.rights(key), self.rights((twin["access_key"], twin["secret_key"]))), ("", ""))
        self.assert_error("MalformedPolicy", 400, self.share, statement)

    def test_a_path_lifts_no_denial_and_takes_no_tenants_grant(self) -> None:
        key = self.user_with(*READ["Statement"], path="/admin-reports/")[1]
        self.share(on_reads("Deny", ArnNotLike={"aws:PrincipalArn": "arn:aws:iam:::user/admin*"}))
        self.assertEqual(self.rights(key), "")
        tenant, admin = self.tenant_admin()
        self.share(on_reads("Allow", {"AWS": f"arn:aws:iam:::user/{tenant}/admin"}))
        self.assertEqual(self.rights(admin), "r")
        self.iam.create_user(UserName="admin", Path=f"/{tenant}/")
        self.assertEqual(self.rights(key_of(self.iam.create_access_key(UserName="admin"))), "")

    def test_the_home_of_a_role_does_not_depend_on_its_session(self) -> None:
        role = self.role(trust("*"))
        self.share({"Effect": "Allow", "Principal": "*", "Action": "s3:PutObject",
                    "Resource": "arn:aws:s3:::shared/${aws:userid}/*"})
        s3 = self.client("s3", self.assume(role["Arn"]))
        s3.put_object(Bucket="shared", Key=role["RoleId"] + "/k")
        self.denied(s3.put_object, Bucket="shared", Key=role["RoleId"] + ":job/k")

    def test_another_tenants_condition_does_not_block_a_rename(self) -> None:
        name, theirs = self.user()[0], self.client("s3", self.tenant_admin()[1])
        theirs.create_bucket(Bucket="theirs")
        statement = deny("s3:GetObject", "arn:aws:s3:::theirs/*", Principal={"AWS": f"arn:aws:iam:::user/{name}"})
        self.s3.put_bucket_policy(Bucket="theirs", Policy=json.dumps(document(statement)))
        self.invalid("another tenant's bucket", self.iam.update_user, UserName=name, NewUserName=self.name())
        statement |= {"Principal": "*", "Condition": {"StringEquals": {"aws:username": name}}}
        theirs.put_bucket_policy(Bucket="theirs", Policy=json.dumps(document(statement)))
        self.iam.update_user(UserName=name, NewUserName=self.name())

    def test_renamed_users_and_groups_keep_what_they_have(self) -> None:
        name, key = self.user_with(*READ["Statement"])
        self.iam.create_group(GroupName="old")
        self.iam.put_group_policy(GroupName="old", PolicyName="p", PolicyDocument=json.dumps(WRITE))
        self.iam.add_user_to_group(GroupName="old", UserName=name)
        before = self.iam.get_user(UserName=name)["User"]
        self.assert_error("EntityAlreadyExists", 409, self.iam.update_user, UserName=name, NewUserName=self.user()[0],
                          NewPath="/not/")
        self.assertEqual(self.iam.get_user(UserName=name)["User"], before)
        self.iam.update_user(UserName=name, NewUserName="renamed", NewPath="/moved/")
        self.iam.update_group(GroupName="old", NewGroupName="eng/new one")
        member = self.iam.get_group(GroupName="eng/new one")["Users"][0]
        self.assertEqual((member["UserName"], member["Path"], member["UserId"]),
                         ("renamed", "/moved/", before["UserId"]))
        self.assertIn("eng/new one", [each["GroupName"] for each in self.iam.list_groups()["Groups"]])
        self.assertEqual(self.rights(key), "rw")
        self.assert_error("NoSuchEntity", 404, self.iam.get_user, UserName=name)
        self.assert_error("NoSuchEntity", 404, self.iam.get_group, GroupName="old")

    def test_a_group_keeps_its_id_and_passes_it_to_no_other(self) -> None:
        first, second = self.name(), self.name()
        made = self.iam.create_group(GroupName=first)["Group"]["GroupId"]
        self.iam.update_group(GroupName=first, NewGroupName=second)
        self.assertEqual(self.iam.get_group(GroupName=second)["Group"]["GroupId"], made)
        self.as_root(201, "POST", "/v1/groups", {"name": first})
        self.assertNotEqual(self.iam.get_group(GroupName=first)["Group"]["GroupId"], made)

    def test_a_rename_is_refused_while_a_policy_depends_on_the_name(self) -> None:
        name, other = self.user()[0], self.user()[0]
        arn = f"arn:aws:iam:::user/{name}"

        def refused(words: str) -> None:
            self.invalid(words, self.iam.update_user, UserName=name, NewUserName="free")

        for statement in (on_reads("Allow", {"AWS": arn}), on_reads("Deny", ArnLike={"aws:PrincipalArn": arn}),
                          deny("s3:GetObject", "arn:aws:s3:::shared/${aws:username}/locked/*", Principal="*")):
            self.share(statement)
            refused("bucket shared")
        self.share(on_reads("Deny", {"AWS": f"arn:aws:iam:::user/{other}"}))
        role = self.role(trust({"AWS": arn}))["RoleName"]
        refused(f"role {role}")
        self.iam.update_assume_role_policy(RoleName=role, PolicyDocument=json.dumps(trust("*")))
        for holder, statement in ((name, deny("s3:*", Condition={"StringEquals": {"aws:username": name}})),
                                  (other, deny("iam:*", arn))):
            self.put(holder, statement)
            refused(f"inline, of {holder}")
            self.put(holder, deny("s3:DeleteBucket"))
        self.iam.update_user(UserName=name, NewUserName="free")

    def test_a_user_manages_its_own_keys(self) -> None:
        name, key = self.user_with(*allow("admin:ManageOwnKeys")["Statement"])
        own, (other, other_key) = self.client("iam", key), self.user()
        self.assertEqual(own.get_user()["User"]["UserName"], name)
        second = key_of(own.create_access_key(UserName=name))
        self.assertNotIn("LastUsedDate", own.get_access_key_last_used(AccessKeyId=second[0])["AccessKeyLastUsed"])
        eventually(lambda: "LastUsedDate" in own.get_access_key_last_used(AccessKeyId=key[0])["AccessKeyLastUsed"])
        own.update_access_key(AccessKeyId=second[0], Status="Inactive")
        self.assertEqual({each["AccessKeyId"]: each["Status"] for each in own.list_access_keys()["AccessKeyMetadata"]},
                         {key[0]: "Active", second[0]: "Inactive"})
        own.delete_access_key(AccessKeyId=second[0])
        for call in (own.get_user, own.list_access_keys, own.create_access_key):
            for user in (other, "nobody"):
                self.denied(call, UserName=user)
        for call in (own.delete_access_key, own.get_access_key_last_used):
            self.assert_error("NoSuchEntity", 404, call, AccessKeyId=other_key[0])
        self.denied(own.list_users)
        self.denied(self.client("iam", other_key).create_access_key)

    def test_a_key_creates_no_wider_one_and_an_expired_one_is_inactive(self) -> None:
        name = self.user_with(*allow("s3:*", "admin:ManageOwnKeys")["Statement"])[0]
        keys = f"/v1/users/{name}/keys"
        made = self.as_root(201, "POST", keys,
                            {"policy": json.dumps(allow("s3:GetObject", "admin:ManageOwnKeys"))}).json()
        narrow = self.client("iam", (made["access_key"], made["secret_key"]))
        self.assertEqual(self.rights(key_of(narrow.create_access_key())), "r")
        brief = self.as_root(201, "POST", keys, {"expires": "2s"}).json()["access_key"]
        eventually(lambda: (brief, "Inactive") in [(each["AccessKeyId"], each["Status"]) for each in
                                                   self.iam.list_access_keys(UserName=name)["AccessKeyMetadata"]])
        self.invalid("expired", self.iam.update_access_key, UserName=name, AccessKeyId=brief, Status="Active")

    def test_pages_and_the_summary_have_the_tenants_own_records(self) -> None:
        tenant, key = self.tenant_admin()
        own = self.client("iam", key)
        users = ["admin", "q", "role", "role-x", "roles", "z"]
        own.create_group(GroupName="g")
        own.create_role(RoleName="r", AssumeRolePolicyDocument=json.dumps(trust("*")))
        arn = own.create_policy(PolicyName="p", PolicyDocument=json.dumps(READ))["Policy"]["Arn"]
        own.attach_group_policy(GroupName="g", PolicyArn=arn)
        own.attach_role_policy(RoleName="r", PolicyArn=arn)
        for user in users[1:]:
            own.create_user(UserName=user)
            own.add_user_to_group(GroupName="g", UserName=user)
            own.attach_user_policy(UserName=user, PolicyArn=arn)

        def paged(action: str, path: str, iam: typing.Any = own, **more: str) -> list[typing.Any]:
            return list(iam.get_paginator(action).paginate(PaginationConfig={"PageSize": 2}, **more).search(path))

        self.assertEqual(paged("list_users", "Users[].UserName"), users)
        self.assertEqual(paged("get_group", "Users[].UserName", GroupName="g"), users[1:])
        self.assertEqual(paged("list_policies", "Policies[].PolicyName"),
                         ["AmazonS3FullAccess", "AmazonS3ReadOnlyAccess", "admin", "own-buckets", "p", "readonly",
                          "readwrite", "writeonly"])
        self.assertEqual(paged("list_policies", "Policies[?AttachmentCount > `0`].AttachmentCount"), [1, 7])
        self.assertEqual(paged("list_entities_for_policy", "[PolicyGroups[].GroupName, PolicyRoles[].RoleName, "
                               "PolicyUsers[].UserName][]", PolicyArn=arn), ["g", "r", *users[1:]])
        for name in (tenant, tenant + "-", tenant + "0"):
            self.iam.create_user(UserName=name, Path="/around/")
        self.assertEqual(paged("list_users", "Users[].UserName", self.iam, PathPrefix="/around/"),
                         [tenant, tenant + "-", tenant + "0"])
        summary = own.get_account_summary()["SummaryMap"]
        self.assertEqual([summary[each] for each in ("Users", "Groups", "Roles", "Policies")], [6, 1, 1, 2])
        self.assertEqual([summary[each] for each in ("UsersQuota", "RolePolicySizeQuota", "PolicyVersionsInUse")],
                         [((16 << 20) + (16 << 10)) // 300, 20 * (20 << 10), 2])


class AmazonsDefaults(WithPolicies):
    SETTINGS = {"auth.strict": "true", "auth.account_id": ACCOUNT}

    def test_a_user_without_a_policy_may_do_nothing(self) -> None:
        name, key = self.user()
        s3 = self.client("s3", key)
        self.denied(s3.create_bucket, Bucket="of-the-user")
        self.iam.attach_user_policy(UserName=name, PolicyArn=f"arn:aws:iam::{ACCOUNT}:policy/own-buckets")
        s3.create_bucket(Bucket="of-the-user")
        s3.put_object(Bucket="of-the-user", Key="k")
        self.assertEqual(self.rights(key), "", "the account does not make all buckets its own")

    def test_listing_buckets_needs_a_policy(self) -> None:
        name, key = self.user()
        role = self.iam.create_role(RoleName=self.name(), AssumeRolePolicyDocument=json.dumps(trust("*")))["Role"]
        self.denied(self.client("s3", self.assume(role["Arn"])).list_buckets)
        s3 = self.client("s3", key)
        self.denied(s3.list_buckets)
        self.put(name, *READ["Statement"])
        self.denied(s3.list_buckets)
        for action in ("s3:ListBucket", "s3:ListAllMyBuckets"):
            self.put(name, *allow(action, resource="*")["Statement"])
            self.assertIn("shared", [each["Name"] for each in s3.list_buckets()["Buckets"]])

    def test_names_are_found_and_listed_in_any_letter_case(self) -> None:
        for kind, more in (("User", {}), ("Group", {}), ("Role", {"AssumeRolePolicyDocument": json.dumps(trust("*"))})):
            names = ["anna", "Bert", "carl", "Dana"]
            for name in names:
                getattr(self.iam, "create_" + kind.lower())(**{kind + "Name": name}, Path="/mixed/", **more)
            pages = self.iam.get_paginator(f"list_{kind.lower()}s").paginate(
                PathPrefix="/mixed/", PaginationConfig={"PageSize": 1})
            self.assertEqual([each[kind + "Name"] for page in pages for each in page[kind + "s"]], names)
            found = getattr(self.iam, "get_" + kind.lower())(**{kind + "Name": "dana"})
            self.assertEqual(found[kind][kind + "Name"], "Dana")
        arn = self.iam.create_policy(PolicyName="Mixed", PolicyDocument=json.dumps(READ))["Policy"]["Arn"]
        self.iam.add_user_to_group(GroupName="DANA", UserName="bert")
        self.iam.attach_group_policy(GroupName="dana", PolicyArn=arn.lower())
        self.assertEqual(self.rights(key_of(self.iam.create_access_key(UserName="BERT"))), "r")
        self.assert_error("NoSuchEntity", 404, self.iam.get_policy, PolicyArn="arn:aws:iam:::policy/WriteOnly")

    def test_another_letter_case_evades_no_denial(self) -> None:
        self.iam.create_user(UserName="Boss")
        key = self.user_with(*allow("admin:*", resource="*")["Statement"], deny("iam:*", "arn:aws:iam:::user/Boss"))[1]
        self.denied(self.client("iam", key).create_access_key, UserName="boss")
        self.iam.create_user(UserName="Self")
        self.put("Self", *allow("admin:ManageOwnKeys", resource="*")["Statement"])
        own = self.client("iam", key_of(self.iam.create_access_key(UserName="Self")))
        own.list_access_keys(UserName="self")
        self.denied(own.list_access_keys, UserName="boss")

    def test_an_unknown_role_is_an_error(self) -> None:
        for arn in (ANY_ROLE, "arn:no:such:role:here"):
            self.denied(self.assume, arn)
        self.assertEqual(self.rights(key_of(self.client("sts").get_session_token())), "rw")

    def test_names_collide_by_letter_case(self) -> None:
        for kind, more in (("User", {}), ("Group", {}), ("Policy", {"PolicyDocument": json.dumps(READ)}),
                           ("Role", {"AssumeRolePolicyDocument": json.dumps(trust("*"))})):
            create = getattr(self.iam, "create_" + kind.lower())
            create(**{kind + "Name": "Twin"}, **more)
            self.assert_error("EntityAlreadyExists", 409, create, **{kind + "Name": "twin"}, **more)
        self.assert_error("EntityAlreadyExists", 409, self.iam.update_user, UserName=self.user()[0], NewUserName="TWIN")
        self.iam.update_user(UserName="Twin", NewUserName="TWIN")

    def test_a_role_that_trusts_the_account_needs_an_allow(self) -> None:
        name, key = self.user()
        for principal in (f"arn:aws:iam::{ACCOUNT}:root", ACCOUNT, ROOT_ARN):
            role = self.role(trust({"AWS": principal}))
            self.denied(self.assume, role["Arn"], key)
            self.put(name, *allow("sts:AssumeRole", resource=role["Arn"])["Statement"])
            self.assertEqual(self.rights(self.assume(role["Arn"], key)), "r")
        self.assume(self.role(trust({"AWS": f"arn:aws:iam::{ACCOUNT}:user/{name}"}))["Arn"], key)

    def test_arns_have_the_account_and_the_path(self) -> None:
        name, key = self.user_with(path="/staff/")
        user = self.iam.get_user(UserName=name)["User"]
        role = self.role(trust({"AWS": user["Arn"]}), Path="/jobs/")
        self.assertEqual((user["Arn"], role["Arn"]), (f"arn:aws:iam::{ACCOUNT}:user/staff/{name}",
                                                      f"arn:aws:iam::{ACCOUNT}:role/jobs/{role['RoleName']}"))
        assumed = self.client("sts", key).assume_role(RoleArn=role["Arn"], RoleSessionName="job")
        session = {"Arn": f"arn:aws:sts::{ACCOUNT}:assumed-role/{role['RoleName']}/job",
                   "AssumedRoleId": role["RoleId"] + ":job"}
        self.assertEqual(assumed["AssumedRoleUser"], session)
        for caller, arn, user_id in ((None, f"arn:aws:iam::{ACCOUNT}:root", ACCOUNT),
                                     (key, user["Arn"], user["UserId"]),
                                     (key_of(assumed), session["Arn"], session["AssumedRoleId"])):
            found = self.client("sts", caller).get_caller_identity()
            self.assertEqual((found["Account"], found["Arn"], found["UserId"]), (ACCOUNT, arn, user_id))
        self.share(on_reads("Allow", {"AWS": user["Arn"]}))
        self.assertEqual(self.rights(key), "r")

    def test_the_account_in_a_condition_admits_no_other_tenant(self) -> None:
        self.share(on_reads("Allow", StringEquals={"aws:PrincipalAccount": ACCOUNT}))
        self.assertEqual((self.rights(self.user()[1]), self.rights(self.tenant_admin()[1])), ("r", ""))

    def test_an_arn_with_the_account_admits_no_other_tenant(self) -> None:
        tenant, admin = self.tenant_admin()
        self.iam.create_user(UserName="admin", Path=f"/{tenant}/")
        twin, arn = key_of(self.iam.create_access_key(UserName="admin")), f"arn:aws:iam::{ACCOUNT}:user/"
        staff = self.user_with(path="/staff/")[1]
        for pattern, rights in (("*", ["r", "r", ""]), ("staff/*", ["r", "", ""]), (f"{tenant}/admin", ["", "", ""])):
            self.share(on_reads("Allow", ArnLike={"aws:PrincipalArn": arn + pattern}))
            self.assertEqual([self.rights(key) for key in (staff, twin, admin)], rights, pattern)
        theirs = self.client("s3", admin)
        theirs.create_bucket(Bucket="theirs")
        theirs.put_bucket_policy(Bucket="theirs", Policy=json.dumps(document({
            "Effect": "Allow", "Principal": "*", "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::theirs",
            "Condition": {"ArnEquals": {"aws:PrincipalArn": f"{arn}{tenant}/admin"}}})))
        self.denied(self.client("s3", twin).list_objects_v2, Bucket="theirs")


class FromEarlierDays(WithPolicies):
    """What was created below feature level 25, and without auth.strict."""

    SETTINGS = {"cluster.features": "24"}

    def test_it_stays_usable(self) -> None:
        for name in ("dana", "Eve", "Dana"):
            self.iam.create_user(UserName=name)
        self.assert_error("NoSuchEntity", 404, self.iam.get_user, UserName="eve")
        group = self.iam.create_group(GroupName="eng/old")["Group"]["GroupId"]
        self.world.cluster.stop()
        self.world.cluster.settings = {name: value for name, value in self.world.cluster.settings.items()
                                       if name != "cluster.features"} | {"auth.strict": "true"}
        self.world.cluster.start()
        eventually(lambda: at_newest_level(self.world))
        pages = self.iam.get_paginator("list_users").paginate(PaginationConfig={"PageSize": 1})
        self.assertEqual([each["UserName"] for page in pages for each in page["Users"]], ["Dana", "dana", "Eve"])
        self.invalid("Dana or dana", self.iam.delete_user, UserName="DANA")
        self.iam.delete_user(UserName="dana")
        self.assertEqual(self.iam.get_user(UserName="dana")["User"]["UserName"], "Dana")
        for before, after in (("ENG/old", "new"), ("new", "newer")):
            self.iam.update_group(GroupName=before, NewGroupName=after)
            self.assertEqual(self.iam.get_group(GroupName=after)["Group"]["GroupId"], group)
        self.assertNotEqual(self.iam.create_group(GroupName="eng/old")["Group"]["GroupId"], group)


class BeforeTheUpgrade(WithPolicies):
    SETTINGS = {"cluster.features": "17", "auth.account_id": ACCOUNT}

    def test_a_trust_policy_has_only_forms_that_all_nodes_know(self) -> None:
        name = self.user_with(path="/staff/")[0]
        role = self.role(trust({"AWS": f"arn:aws:iam::000000000000:user/{name}"}))["RoleName"]
        for principal in (ACCOUNT, f"arn:aws:iam::{ACCOUNT}:user/{name}", f"arn:aws:iam:::user/staff/{name}"):
            policy = trust({"AWS": principal})
            self.invalid("upgraded", self.role, "MalformedPolicyDocument", document=policy)
            self.invalid("upgraded", self.iam.update_assume_role_policy, "MalformedPolicyDocument", RoleName=role,
                         PolicyDocument=json.dumps(policy))


class Claims(iam.WithProvider):
    def setUp(self) -> None:
        super().setUp()
        self.addCleanup(self.iam.delete_open_id_connect_provider, **self.add_provider())

    def role_unless(self, key: str, value: str) -> Json:
        denial = {**self.trust["Statement"][0], "Effect": "Deny", "Condition": {"StringEquals": {key: value}}}
        return self.role(document(*self.trust["Statement"], denial))

    def test_an_invalid_token_learns_nothing_about_roles(self) -> None:
        role, deleted = self.role(self.trust), self.name()
        self.iam.create_role(RoleName=deleted, AssumeRolePolicyDocument=json.dumps(self.trust))
        self.iam.delete_role(RoleName=deleted)
        arns = [f"arn:aws:iam:::role/{name}" for name in (role["RoleName"], role["RoleName"].upper(), deleted, "never")]
        for token in ("not a token", self.provider.token(None, sub="x", aud="other"),
                      self.provider.token(None, sub="x", iss=self.provider.issuer + "/other")):
            errors = [self.assert_error("InvalidIdentityToken", 400, self.exchange, {"Arn": arn}, token=token)["Error"]
                      for arn in arns]
            self.assertEqual(errors, errors[:1] * len(arns))
        self.assert_error("AccessDenied", 403, self.exchange, {"Arn": arns[2]})

    def test_keys_ignore_letter_case(self) -> None:
        for key in (f"{self.host}:Sub", f"{self.host.upper()}:SUB"):
            role = self.role_unless(key, "repo:acme/fork")
            self.assert_error("AccessDenied", 403, self.exchange, role, "repo:acme/fork", Sub="other")
            self.exchange(role)

    def test_the_authorized_party_is_the_audience(self) -> None:
        self.assert_error("InvalidIdentityToken", 400, self.exchange, self.role(self.trust), azp="another-client")
        statement = self.trust["Statement"][0]
        role = self.role(document({**statement, "Condition": {
            "StringEquals": {f"{self.host}:aud": CLIENT_ID, f"{self.host}:oaud": "api"}}}))
        self.exchange(role, aud="api", azp=CLIENT_ID)
        self.assert_error("AccessDenied", 403, self.exchange, role)
        self.assert_error("AccessDenied", 403, self.exchange, self.role_unless(f"{self.host}:aud", "api"), aud="api",
                          azp=CLIENT_ID)

    def test_a_claim_that_is_left_out_loses_no_denial(self) -> None:
        role = self.role_unless(f"{self.host}:groups", "banned")
        self.exchange(role, groups=["staff"])
        self.assert_error("InvalidIdentityToken", 400, self.exchange, role, _claim_names={"groups": "src1"})


class SingleSignOn(WithPolicies):
    provider: Provider

    @classmethod
    def setUpClass(cls) -> None:
        cls.provider = cls.enterClassContext(Provider())
        cls.SETTINGS = {"oidc.providers": cls.provider.entry()}
        super().setUpClass()

    def exchange(self, arn: str = ANY_ROLE) -> Key:
        return key_of(self.client("sts").assume_role_with_web_identity(
            RoleArn=arn, RoleSessionName="job", WebIdentityToken=self.provider.token(sub="1", groups=["staff"])))

    def test_the_denials_of_a_tokens_group_hold(self) -> None:
        def set_policy(*statements: Json) -> None:
            self.iam.put_group_policy(GroupName="staff", PolicyName="p",
                                      PolicyDocument=json.dumps(document(*READ["Statement"], *statements)))

        self.iam.create_group(GroupName="staff")
        set_policy(deny("s3:DeleteObject"))
        self.assertEqual(self.rights(self.exchange()), "r")
        self.denied(self.exchange, self.role(trust("*"))["Arn"].replace("name", "NAME"))
        self.invalid("inline, of staff", self.iam.update_group, GroupName="staff", NewGroupName="crew")
        set_policy(deny("sts:AssumeRoleWithWebIdentity"))
        self.denied(self.exchange)


if __name__ == "__main__":
    unittest.main()
