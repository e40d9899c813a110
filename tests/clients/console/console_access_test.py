"""Keys, rights and public buckets in the console. The browser's steps are in js/console/access.mjs."""

import json
import sys
import unittest
import urllib.parse

from support.api import eventually
from support.console import CHROMIUM, WithConsole
from support.rights import WithRights
from support.tenants import User, allow, policy_of


class ConsoleAccess(WithConsole, WithRights):
    def test_my_keys(self) -> None:
        keeper = self.new_user("keeper", allow("admin:ManageOwnKeys", "s3:*"))
        self.client(keeper).create_bucket(Bucket="kept")
        self.client(keeper).put_object(Bucket="kept", Key="k")

        def try_key(step: str) -> None:
            state, access_key, secret_key = step.split()
            holder = User(keeper.name, (access_key, secret_key), keeper.owner_id)
            wanted = {"limited": [200, 403], "unlimited": [200, 200], "refused": [401, 401]}[state]
            eventually(lambda: [self.send(holder, method, "/v1/s3/kept/k")[0] for method in ("GET", "PUT")] == wanted)

        self.play("myKeys", try_key, access_key=keeper.key[0], secret_key=keeper.key[1],
                  policy=json.dumps(policy_of(allow("s3:GetObject"))))
        self.assertEqual(len(self.expect(200, keeper, "GET", "/v1/keys")["keys"]), 1)

    def test_inline_policies_roles_and_the_last_sign_in(self) -> None:
        self.new_user("hidden-admin")
        self.put_inline("User", "hidden-admin", "everything", allow("s3:*", "admin:*"))
        self.new_role("deploy", "hidden-admin", allow("s3:PutObject"))
        self.expect(201, None, "POST", "/v1/groups", {"name": "staff"})
        self.put_inline("Group", "staff", "creators", allow("s3:CreateBucket"))
        self.sign_in(self.provider, "erin", "staff")
        self.play("usersAndRoles")

    def test_pages_of_users(self) -> None:
        for number in range(105):
            self.expect(201, None, "POST", "/v1/users", {"name": f"x-many-{number:03}"})
        self.play("manyUsers")

    def test_who_can_reach_a_public_bucket(self) -> None:
        for bucket in ("website", "website-private"):
            self.s3.create_bucket(Bucket=bucket)
        self.expect(201, None, "PUT", "/v1/kv/reached")
        self.put_policy("website",
                        allow("s3:GetObject", Sid="Site", Principal="*", Resource="arn:aws:s3:::website/pub/*"),
                        allow("s3:*", Effect="Deny", Principal="*", Resource="arn:aws:s3:::website/*",
                              Condition={"Bool": {"aws:SecureTransport": "false"}}))
        writer = self.new_user("writer", "readonly",
                               allow("s3:PutObject", Resource="arn:aws:s3:::website/drafts/${aws:username}/*"))
        self.expect(201, None, "POST", "/v1/users/writer/keys",
                    {"name": "uploads", "expires": "30d", "policy": json.dumps(policy_of(allow("s3:PutObject")))})
        self.new_role("publish", "writer", allow("s3:PutObject", "s3:DeleteObject", Resource="arn:aws:s3:::web*/pub/*"))
        self.play("whoCanReach", access_key=writer.key[0], secret_key=writer.key[1])

    def test_a_policy_that_can_never_match_is_marked(self) -> None:
        self.play("policyWarnings", policy=json.dumps(policy_of(
            allow("s3:GetObject", Effect="Deny", Resource="arn:aws:S3:::data/*"))))

    def test_invisible_characters_are_spelt_out(self) -> None:
        name, emoji = "photo\u202egpj\u200b.exe\u2028", "\u2764\ufe0f\u200d\U0001f525"
        self.s3.create_bucket(Bucket="invisible")
        for key in (name, emoji, "next\u0085line"):
            self.s3.put_object(Bucket="invisible", Key=key, Body=key.encode())
        self.expect(201, None, "PUT", "/v1/kv/invisible")
        self.assertLess(self.send(None, "PUT", "/v1/kv/invisible/" + urllib.parse.quote(name), name.encode())[0], 300)
        self.new_user("invisible")
        self.put_inline("User", "invisible", "odd", allow("s3:GetObject", Resource=f"arn:aws:s3:::invisible/{name}"))
        self.play("invisibleCharacters", name=name, shown="photo<U+202E>gpj<U+200B>.exe<U+2028>", emoji=emoji)
        self.assert_error("404", 404, self.s3.head_object, Bucket="invisible", Key=name)


if __name__ == "__main__":
    if CHROMIUM is None:
        print("skipped: there is no Chromium; tools/deps installs it")
        sys.exit(77)
    unittest.main()
