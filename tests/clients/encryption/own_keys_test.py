"""Keys with a name, an expiry and a policy; who may manage them; and when sessions end."""

import concurrent.futures
import json
import os
import time
import typing
import unittest
import urllib.error
import urllib.request

from support.api import Json, basic, call_api, eventually
from support.own_keys import OWN_KEYS, WithKeys
from support.tenants import allow, policy_of, quoted, unique

ONLY_READS = json.dumps(policy_of(allow("s3:GetObject"), OWN_KEYS))


class OwnKeys(WithKeys):
    NODES = 3

    def test_built_in_policies_do_not_allow_it(self) -> None:
        for policies in ((), ("readwrite",), ("readonly", "own-buckets"), (allow("*"),)):
            user = self.new_user(unique("plain"), *policies)
            for request in ("GET /v1/keys", "POST /v1/keys", f"DELETE /v1/keys/{user.key[0]}"):
                self.assertEqual(self.status_of(user, request), 401, request)

    def test_a_user_manages_its_own_keys_and_no_others(self) -> None:
        tenant = self.new_tenant()
        user = self.new_user(f"{tenant}/{unique('user')}", "readwrite", OWN_KEYS)
        neighbour = self.new_user(f"{tenant}/{unique('neighbour')}")
        key = self.new_key(user, name="laptop", description="for ünïcode", expires="30d")
        shown = self.keys_of(user)[key.key[0]]
        self.assertEqual((shown["user"], shown["name"], shown["description"]), (user.name, "laptop", "for ünïcode"))
        self.assertIsNone(shown["last_used"])
        self.assertNotIn(key.key[1], json.dumps(shown))
        self.client(key, node=1).list_buckets()
        eventually(lambda: self.keys_of(user, node=2)[key.key[0]]["last_used"])
        for request in (f"GET /v1/keys?user={quoted(neighbour.name)}", f"POST /v1/users/{quoted(neighbour.name)}/keys"):
            self.assertEqual(self.status_of(user, request), 403, request)
        for name in (neighbour.key[0], "NONE"):
            for request in (f"DELETE /v1/keys/{name}", f"POST /v1/keys/{name}/disable"):
                self.assertEqual(self.status_of(user, request), 404, request)
            self.expect(404, user, "POST", f"/v1/keys/{name}/update", {"secret_key": "now it is mine"})
        self.assertEqual(self.status_of(user, "GET /v1/users"), 401)
        self.expect(204, user, "DELETE", f"/v1/keys/{key.key[0]}")
        self.assertEqual(list(self.keys_of(user)), [user.key[0]])

    def test_a_policy_narrows_the_key_and_all_that_comes_from_it(self) -> None:
        bucket = self.shared_bucket()
        user = self.new_user(unique("user"), "readwrite", OWN_KEYS)
        narrow = self.new_key(user, policy=ONLY_READS, expires="1h")
        self.assertEqual(self.rights(self.client(narrow), bucket), "r")
        self.assertEqual(self.rights(self.client_with(self.temporary(narrow)), bucket), "r")
        child = self.new_key(narrow, policy=json.dumps(policy_of(allow("s3:*"))))
        self.assertEqual(self.rights(self.client(child), bucket), "r")
        keys = self.keys_of(user)
        self.assertEqual(keys[child.key[0]]["expires"], keys[narrow.key[0]]["expires"])
        self.expect(403, narrow, "POST", "/v1/keys", {"expires": "2h"})
        for key, change in ((narrow, {"policy": "none"}), (narrow, {"expires": "never"}),
                            (user, {"secret_key": "now it is mine"}),
                            (user, {"secret_key": "now it is mine", "policy": ONLY_READS, "expires": "1m"})):
            self.expect(403, narrow, "POST", f"/v1/keys/{key.key[0]}/update", change)
        for request in (f"DELETE /v1/keys/{user.key[0]}", f"POST /v1/keys/{user.key[0]}/disable"):
            self.assertEqual(self.status_of(narrow, request), 403, request)
        self.expect(204, narrow, "DELETE", f"/v1/keys/{child.key[0]}")
        self.expect(204, user, "POST", f"/v1/keys/{narrow.key[0]}/update", {"policy": "none"})
        self.assertEqual(self.rights(self.client(narrow), bucket), "rw")

    def test_a_policy_grants_nothing(self) -> None:
        user = self.new_user(unique("user"), "readonly", OWN_KEYS)
        key = self.new_key(user, policy=json.dumps(policy_of(allow("s3:*", "admin:*"))))
        self.assertEqual(self.rights(self.client(key), self.shared_bucket()), "r")
        self.assertEqual(self.status_of(key, "GET /v1/users"), 401)

    def test_a_role_is_limited_by_the_key_that_assumes_it(self) -> None:
        user, role = self.new_user(unique("user"), "readonly"), unique("writer")
        iam = self.client(self.new_user(unique("admin"), "admin"), service="iam")
        trust = policy_of({"Effect": "Allow", "Action": "sts:AssumeRole",
                           "Principal": {"AWS": f"arn:aws:iam:::user/{user.name}"}})
        arn = iam.create_role(RoleName=role, AssumeRolePolicyDocument=json.dumps(trust))["Role"]["Arn"]
        iam.attach_role_policy(RoleName=role, PolicyArn="arn:aws:iam:::policy/readwrite")
        narrow, bucket = self.new_key(None, f"/v1/users/{user.name}/keys", policy=ONLY_READS), self.shared_bucket()
        self.assertEqual(self.rights(self.client_with(self.temporary(user, RoleArn=arn)), bucket), "rw")
        self.assertEqual(self.rights(self.client_with(self.temporary(narrow, RoleArn=arn)), bucket), "r")

    def test_an_administrators_narrowed_key_makes_none_for_others(self) -> None:
        admin, other = self.new_user(unique("admin"), "admin"), self.new_user(unique("other"), "admin")
        narrow = self.new_key(admin, policy=json.dumps(policy_of(allow("admin:ManageUsers"))))
        self.expect(403, narrow, "POST", f"/v1/users/{other.name}/keys")
        self.expect(403, narrow, "POST", f"/v1/keys/{other.key[0]}/update", {"secret_key": "now it is mine"})
        self.expect(204, narrow, "POST", f"/v1/keys/{other.key[0]}/disable")

    def test_an_administrators_narrowed_session_makes_no_key_for_others(self) -> None:
        admin, other = self.new_user(unique("admin"), "admin"), self.new_user(unique("other"), "admin")

        def post(keys: Json, target: str, body: bytes | None = None) -> int:
            return call_api(self.world, "POST", target, body, (keys["AccessKeyId"], keys["SecretAccessKey"]), 0,
                            **{"x-amz-security-token": keys["SessionToken"]})[0]

        narrow = self.temporary(admin, Policy=json.dumps(policy_of(allow("admin:ManageUsers"))))
        self.assertEqual(post(narrow, f"/v1/users/{other.name}/keys"), 403)
        self.assertEqual(post(narrow, f"/v1/keys/{other.key[0]}/update", b'{"secret_key": "now it is mine"}'), 403)
        self.assertEqual(post(narrow, f"/v1/keys/{other.key[0]}/disable"), 204)
        self.assertEqual(post(self.temporary(admin), f"/v1/users/{other.name}/keys"), 201)

    def test_temporary_credentials_make_no_lasting_key(self) -> None:
        keys = self.temporary(self.new_user(unique("user"), OWN_KEYS))
        status, answer = call_api(self.world, "POST", "/v1/keys", None, (keys["AccessKeyId"], keys["SecretAccessKey"]),
                                  **{"x-amz-security-token": keys["SessionToken"]})  # type: ignore[arg-type]
        self.assertEqual(status, 201, answer)
        self.assertEqual(json.loads(answer)["expires"][:16], keys["Expiration"].strftime("%Y-%m-%dT%H:%M"))

    def test_a_narrowed_key_cannot_replay_the_creation_of_a_wider_one(self) -> None:
        user = self.new_user(unique("user"), "readwrite", OWN_KEYS)
        narrow = self.new_key(user, policy=ONLY_READS)
        first, again, replayed = (
            json.loads(call_api(self.world, "POST", "/v1/keys", None, each.key, 0, **{"x-drumlin-request-id": "1"})[1])
            for each in (user, user, narrow))
        self.assertEqual(first, again)
        self.assertNotEqual(replayed["secret_key"], first["secret_key"])
        self.assertTrue(replayed["limited"])

    def test_a_key_expires_with_its_sessions(self) -> None:
        user, bucket = self.new_user(unique("user"), "readwrite", OWN_KEYS), self.shared_bucket()
        key = self.new_key(user)
        session = self.client_with(self.temporary(key))
        self.expect(204, user, "POST", f"/v1/keys/{key.key[0]}/update", {"expires": "1s"})
        eventually(lambda: self.rights(self.client(key), bucket) == "")
        self.assertEqual(self.rights(session, bucket), "")
        self.assertTrue(self.keys_of(user)[key.key[0]]["expired"])

    def test_bad_details_are_refused(self) -> None:
        user = self.new_user(unique("user"), OWN_KEYS)
        for fields in ({"expires": "2020-01-01"}, {"expires": "30"}, {"expires": ""}, {"policy": ""}, {"policy": "{}"},
                       {"name": "two\nlines"}, {"polcy": ONLY_READS}, {"policy": None}):
            self.expect(400, user, "POST", "/v1/keys", fields)
        self.expect(400, None, "POST", "/v1/keys")
        self.assertEqual(len(self.keys_of(user)), 1)

    def test_the_command_line(self) -> None:
        user = self.new_user(unique("user"), "readwrite", OWN_KEYS)
        path = os.path.join(self.world.directory, "policy.json")
        with open(path, "w", encoding="utf-8-sig") as file:
            file.write(ONLY_READS)
        key = self.drumlin(user, "admin", "keys", "create", "--name", "ci", "--expires", "2099-01-31", "--policy",
                           path).split()[1]
        self.drumlin(user, "admin", "keys", "update", key, "--description", "the nightly job")
        for listed in (self.drumlin(user, "admin", "keys", "list"), self.drumlin(None, "admin", "keys", "list")):
            self.assertRegex(listed, f'{key} .* 2099-01-31T00:00:00.*\n +limited by a policy  "ci"  "the nightly job"')
        self.drumlin(user, "admin", "keys", "update", key, code=1)
        self.drumlin(user, "admin", "keys", "delete", key)


class ForEverybody(WithKeys):
    @classmethod
    def setUpClass(cls) -> None:
        cls.SETTINGS = {"auth.own_keys": "true"}
        super().setUpClass()

    def test_the_setting_grants_it_unless_a_policy_denies_it(self) -> None:
        user = self.new_user(unique("plain"))
        self.new_bucket(self.client(self.new_key(user)))
        for action in ("admin:ManageOwnKeys", "admin:*", "*"):
            denied = self.new_user(unique("denied"), allow(action, Effect="Deny"))
            self.assertEqual(self.status_of(denied, "POST /v1/keys"), 401, action)
        admin = self.new_user(unique("admin"), "admin", allow("admin:ManageOwnKeys", Effect="Deny"))
        self.assertEqual(self.status_of(admin, "POST /v1/keys"), 403)


class Sessions(WithKeys):
    def test_they_never_pass_to_the_next_key_of_that_name(self) -> None:
        bucket, name = self.shared_bucket(), unique("app")
        self.s3.put_bucket_policy(Bucket=bucket, Policy=json.dumps(policy_of(
            allow("s3:GetObject", Principal="*", Resource=f"arn:aws:s3:::{bucket}/*",
                  Condition={"StringEquals": {"aws:PrincipalType": "User"}}))))
        earlier: list[typing.Callable[[], set[str]]] = []
        first, second = self.new_tenant("acme"), self.new_tenant("zeta")
        for tenant in (first, second, first):
            user = self.new_user(f"{tenant}/app")
            for _ in range(2):
                key = self.new_key(None, f"/v1/users/{quoted(user.name)}/keys", access_key=name, secret_key="the same")
                self.assertEqual([working() for working in earlier], [set()] * len(earlier))
                earlier.append(self.derive_all(key, bucket))
                self.expect(204, None, "DELETE", f"/v1/keys/{name}")
            self.expect(204, None, "DELETE", f"/v1/users/{quoted(user.name)}")

    def test_a_new_secret_ends_them_for_good_and_disabling_suspends_them(self) -> None:
        user = self.new_user(unique("user"), "readonly")
        working, path = self.derive_all(user, self.shared_bucket()), f"/v1/keys/{user.key[0]}"
        for verb, count in (("disable", 0), ("enable", 3)):
            self.expect(204, None, "POST", f"{path}/{verb}")
            self.assertEqual(len(working()), count)
        for secret, count in ((user.key[1], 3), ("another secret", 0), (user.key[1], 0)):
            self.expect(204, None, "POST", path + "/update", {"secret_key": secret})
            self.assertEqual(len(working()), count)

    def test_waiting_requests_end_with_their_key(self) -> None:
        user, space, bucket = self.new_user(unique("user"), "readwrite"), unique("space"), self.shared_bucket()
        self.expect(201, None, "PUT", f"/v1/kv/{space}")
        self.send(None, "PUT", f"/v1/consumers/group?namespace={space}")
        cursor = self.expect(200, None, "GET", f"/v1/changes?namespace={space}")["next"]

        def wait(method: str, target: str) -> tuple[int, bytes]:
            request = urllib.request.Request(self.world.nodes[0].api + target, method=method,
                                             headers={"Authorization": basic(user.key)})
            try:
                with self.world.open(request) as answer:
                    return answer.status, b"".join(answer)
            except urllib.error.HTTPError as error:
                with error:
                    return error.code, error.read()
        requests = [("GET", f"/v1/changes?namespace={space}&after={cursor}&wait=60s"),
                    ("POST", f"/v1/consumers/group/pull?namespace={space}&wait=60s"),
                    ("GET", f"/v1/watch?namespace={space}"),
                    ("GET", f"/v1/s3/{bucket}?events=s3:ObjectCreated:*&ping=1")]
        with concurrent.futures.ThreadPoolExecutor(len(requests)) as pool:
            waiting = [pool.submit(wait, *request) for request in requests]
            time.sleep(2)
            self.assertEqual([each for each in waiting if each.done()], [])
            # The same name and secret come back at once.
            for secret in ("another secret", user.key[1]):
                self.expect(204, None, "POST", f"/v1/keys/{user.key[0]}/update", {"secret_key": secret})
            self.send(None, "PUT", f"/v1/kv/{space}/confidential", b"x")
            self.s3.put_object(Bucket=bucket, Key="confidential")
            for request, each in zip(requests, waiting, strict=True):
                error = each.exception(timeout=50)
                # A bucket's listener is cut off, and so has an incomplete body.
                body = getattr(error, "partial", b"") if error else each.result()[1]
                self.assertNotIn(b"confidential", body, request)
            self.assertEqual([each.result()[0] for each in waiting[:2]], [401, 401])


if __name__ == "__main__":
    unittest.main()
