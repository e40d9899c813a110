"""Access keys that people create after single sign-on."""

import json
import unittest

from support.sessions import allow
from support.sso import bearer
from support.sso_keys import WithKeys

ALL = {"read", "write", "status"}


class ByPolicy(WithKeys):
    NODES = 3

    def test_each_kind_of_sign_in_creates_a_key_with_its_rights(self) -> None:
        token = self.token("developers", "key-makers")
        for caller in (bearer(token), self.temporary(token), self.session_of(self.single_sign_on("one"))):
            self.has(self.create_key(caller), {"read", "write"})
        self.assertEqual(len(self.ask(200, "GET", "/v1/keys", bearer(token)).json()["keys"]), 2)
        self.ask(403, "POST", "/v1/keys", bearer(self.token("developers")), {})

    def test_a_key_keeps_the_policy_of_its_session(self) -> None:
        narrow = json.dumps(allow("s3:GetObject", "admin:ManageOwnKeys"))
        self.has(self.create_key(self.temporary(self.token("developers", "key-makers"), Policy=narrow)), {"read"})

    def test_a_key_loses_what_a_later_sign_in_has_lost(self) -> None:
        key = self.create_key(bearer(self.token("developers", "admins", "key-makers")))
        child = self.create_key(key)
        self.has(key, ALL)
        self.assume(self.token("admins"))
        self.has(key, {"status"})
        self.has(child, {"status"})
        self.assert_error("AccessDenied", 403, self.assume, self.token())
        self.has(key, set())

    def test_a_key_gains_nothing_from_a_later_sign_in(self) -> None:
        key = self.create_key(bearer(self.token("key-makers", policy="read")))
        self.has(bearer(self.token("developers", "admins", "key-makers")), ALL)
        child = self.create_key(key)
        self.catch_up()
        self.assertEqual((self.rights_of(key), self.rights_of(child)), ({"read"}, {"read"}))

    def test_a_key_keeps_a_deny_and_gets_a_later_one(self) -> None:
        early = self.create_key(bearer(self.token("developers", "key-makers")))
        self.has(early, {"read", "write"})
        blocked = self.create_key(bearer(self.token("developers", "key-makers", "blocked")))
        self.has(early, {"read"})
        self.assume(self.token("developers", "key-makers"))
        self.has(early, {"read", "write"})
        self.assertEqual(self.rights_of(blocked), {"read"})

    def test_a_sign_in_with_unknown_groups_takes_rights_but_no_deny(self) -> None:
        key = self.create_key(bearer(self.token("admins", "key-makers")))
        self.as_root(204, "PUT", f"/v1/users/{self.user}@corp/policies/write")
        self.has(key, ALL)
        self.assume(self.token("admins", "blocked"))
        self.has(key, {"read", "status"})
        self.assert_error("AccessDenied", 403, self.assume, self.token(_claim_names={"groups": "src1"}))
        self.has(key, {"read"})

    def test_keys_and_cookies_end_with_the_user_and_never_return(self) -> None:
        cookie = self.session_of(self.single_sign_on("two"))
        callers = (cookie, self.create_key(cookie),
                   self.temporary(self.provider.token(sub="two", groups=["developers"])))
        owner = self.as_root(200, "GET", "/v1/users/two@corp").json()["owner_id"]
        for method, target, rights in (("POST", "/disable", set()), ("POST", "/enable", {"read", "write"}),
                                       ("DELETE", "", set())):
            self.as_root(204, method, "/v1/users/two@corp" + target)
            for caller in callers:
                self.has(caller, rights)
        self.has(self.session_of(self.single_sign_on("two")), {"read", "write"})
        again = self.as_root(200, "GET", "/v1/users/two@corp").json()
        self.assertNotEqual(again["owner_id"], owner)
        self.assertEqual(again["keys"], [])
        for caller in callers:
            self.assertEqual(self.status_of(caller, "GET", "/v1/session"), 401)


class BySetting(WithKeys):
    SETTINGS = {"auth.own_keys": "true"}

    def test_everybody_creates_keys_unless_a_group_denies_it(self) -> None:
        token = self.token("developers")
        for caller in (bearer(token), self.temporary(token)):
            self.has(self.create_key(caller), {"read", "write"})
        self.ask(403, "POST", "/v1/keys", bearer(self.token("developers", "keyless")), {})

    def test_a_key_whose_sign_in_has_no_group_left_gains_nothing_by_making_another(self) -> None:
        key = self.create_key(bearer(self.token(policy="read")))
        self.assert_error("AccessDenied", 403, self.assume, self.token())
        self.has(key, set())
        child = self.create_key(key)
        self.assertEqual(self.rights_of(child), set())
        self.assume(self.token("developers", "admins"))
        self.has(child, {"read"})


if __name__ == "__main__":
    unittest.main()
