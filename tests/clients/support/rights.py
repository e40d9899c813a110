"""The ways to have rights besides attached policies: inline policies, roles, bucket policies and single sign-on."""

import json

from support.api import Json, call_api
from support.oidc import Provider
from support.tenants import User, WithTenants, policy_of
from support.users import Client


class WithRights(WithTenants):
    def iam(self) -> Client:
        keys = self.world.cluster.keys
        return self.client(User("root", (keys["access_key"], keys["secret_key"]), ""), service="iam")

    def put_inline(self, kind: str, holder: str, name: str, *statements: Json) -> None:
        """`kind`: User, Group or Role."""
        getattr(self.iam(), f"put_{kind.lower()}_policy")(
            PolicyName=name, PolicyDocument=json.dumps(policy_of(*statements)), **{f"{kind}Name": holder})

    def new_role(self, name: str, trusted_user: str, *statements: Json) -> None:
        trust = {"Effect": "Allow", "Action": "sts:AssumeRole",
                 "Principal": {"AWS": f"arn:aws:iam:::user/{trusted_user}"}}
        self.iam().create_role(RoleName=name, AssumeRolePolicyDocument=json.dumps(policy_of(trust)))
        self.put_inline("Role", name, "work", *statements)

    def put_policy(self, bucket: str, *statements: Json) -> None:
        self.s3.put_bucket_policy(Bucket=bucket, Policy=json.dumps(policy_of(*statements)))

    def sign_in(self, provider: Provider, login: str, *groups: str) -> str:
        """The name of the user."""
        token = provider.token(sub=login, preferred_username=login, groups=list(groups))
        status, answer = call_api(self.world, "GET", "/v1/session", Authorization=f"Bearer {token}")
        self.assertEqual(status, 200, answer)
        return json.loads(answer)["user"]
