"""Access keys of people who have signed in at an identity provider."""

import typing
import uuid

from support.api import basic, eventually
from support.oidc import Provider
from support.sessions import Headers, allow, send
from support.sso import WithProvider

NO_WRITES = {"Version": "2012-10-17", "Statement": {"Effect": "Deny", "Action": "s3:PutObject", "Resource": "*"}}


class WithKeys(WithProvider):
    @classmethod
    def setUpClass(cls) -> None:
        cls.provider = cls.enterClassContext(Provider({
            name: {"preferred_username": name, "groups": ["developers", "key-makers"]} for name in ("one", "two")}))
        cls.SETTINGS = {**cls.SETTINGS, **cls.provider.settings()}
        super().setUpClass()

    def setUp(self) -> None:
        self.user = uuid.uuid4().hex
        if self.prepared:
            return
        super().setUp()
        no_keys = {"Version": "2012-10-17", "Statement": {"Effect": "Deny", "Action": "admin:ManageOwnKeys"}}
        for name, policy in (("blocked", NO_WRITES), ("key-makers", allow("admin:ManageOwnKeys")),
                             ("keyless", no_keys)):
            self.as_root(204, "PUT", f"/v1/policies/{name}", policy)
            self.as_root(201, "POST", "/v1/groups", {"name": name})
            self.as_root(204, "PUT", f"/v1/groups/{name}/policies/{name}")

    def token(self, *groups: str, **claims: typing.Any) -> str:
        """A new one each time, because nodes remember a token for some seconds."""
        return self.provider.token(sub=self.user, jti=uuid.uuid4().hex, groups=list(groups), **claims)

    def temporary(self, token: str, **parameters: typing.Any) -> Headers:
        keys = self.assume(token, **parameters)["Credentials"]
        return {"Authorization": basic((keys["AccessKeyId"], keys["SecretAccessKey"])),
                "x-amz-security-token": keys["SessionToken"]}

    def create_key(self, caller: Headers) -> Headers:
        key = self.ask(201, "POST", "/v1/keys", caller, {"name": "laptop"}).json()
        return {"Authorization": basic((key["access_key"], key["secret_key"]))}

    def status_of(self, caller: Headers, method: str, target: str) -> int:
        return send(method, self.world.nodes[-1].api + target, caller, b"" if method == "PUT" else None,
                    self.world.cluster.trust()).status

    def rights_of(self, caller: Headers) -> set[str]:
        probes = {"read": ("GET", "/v1/s3/shared/k"), "write": ("PUT", "/v1/s3/shared/new"),
                  "status": ("GET", "/v1/status")}
        statuses = {name: self.status_of(caller, *probe) for name, probe in probes.items()}
        self.assertLessEqual(set(statuses.values()), {200, 401, 403})
        return {name for name, status in statuses.items() if status == 200}

    def has(self, caller: Headers, rights: set[str]) -> None:
        """On the last node, which follows within a second."""
        eventually(lambda: self.rights_of(caller) == rights)

    def catch_up(self) -> None:
        """Returns when the last node knows all earlier changes."""
        key = {"Authorization": basic(self.new_user(uuid.uuid4().hex))}
        eventually(lambda: self.status_of(key, "GET", "/v1/session") == 200)
