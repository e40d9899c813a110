"""Clients of the IAM API and of STS."""

import itertools
import json
import os
import tempfile
import typing

import botocore
import botocore.config
from support.api import Json
from support.oidc import CLIENT_ID, Provider
from support.sessions import WithSessions, allow
from support.world import REGION, World, cluster, new_client

Key = tuple[str, ...]  # access key, secret, and perhaps a session token
READ = allow("s3:GetObject", resource="arn:aws:s3:::shared/*")
WRITE = allow("s3:PutObject", resource="arn:aws:s3:::shared/*")
ROOT_ARN = "arn:aws:iam:::root"
NUMBERS = itertools.count()


def trust(principal: Json | str, action: str = "sts:AssumeRole", **more: Json) -> Json:
    return {"Version": "2012-10-17",
            "Statement": [{"Effect": "Allow", "Principal": principal, "Action": action, **more}]}


def key_of(answer: Json) -> Key:
    if "AccessKey" in answer:
        return answer["AccessKey"]["AccessKeyId"], answer["AccessKey"]["SecretAccessKey"]
    return tuple(answer["Credentials"][name] for name in ("AccessKeyId", "SecretAccessKey", "SessionToken"))


def client_of(world: World, service: str, key: Key | None = None, node: int = 0) -> typing.Any:
    key = key or (world.cluster.keys["access_key"], world.cluster.keys["secret_key"])
    return new_client(
        service, endpoint_url=world.nodes[node].s3, region_name=REGION, verify=world.cluster.ca,
        **dict(zip(("aws_access_key_id", "aws_secret_access_key", "aws_session_token"), key, strict=False)),
        config=botocore.config.Config(retries={"total_max_attempts": 1}, s3={"addressing_style": "path"}))


class WithIam(WithSessions):
    """With one node, a change is in force when it is answered."""

    def setUp(self) -> None:
        self.iam = self.client("iam")
        self.s3.create_bucket(Bucket="shared")
        self.s3.put_object(Bucket="shared", Key="k", Body=b"content")

    def client(self, service: str, key: Key | None = None, node: int = 0) -> typing.Any:
        return client_of(self.world, service, key, node)

    def name(self) -> str:
        return f"name{next(NUMBERS)}"

    def user(self) -> tuple[str, Key]:
        name = self.name()
        self.iam.create_user(UserName=name)
        return name, key_of(self.iam.create_access_key(UserName=name))

    def policy(self, document: Json) -> str:
        return str(self.iam.create_policy(PolicyName=self.name(), PolicyDocument=json.dumps(document))["Policy"]["Arn"])

    def role(self, document: Json, iam: typing.Any = None, **more: typing.Any) -> Json:
        """One that may read."""
        iam = iam or self.iam
        role: Json = iam.create_role(RoleName=self.name(), AssumeRolePolicyDocument=json.dumps(document),
                                     **more)["Role"]
        iam.put_role_policy(RoleName=role["RoleName"], PolicyName="read", PolicyDocument=json.dumps(READ))
        return role

    def assume(self, arn: str, key: Key | None = None, **more: typing.Any) -> Key:
        return key_of(self.client("sts", key).assume_role(RoleArn=arn, RoleSessionName="job", **more))

    def tenant_admin(self) -> tuple[str, Key]:
        tenant = self.name()
        self.as_root(201, "POST", "/v1/tenants", {"name": tenant})
        self.as_root(201, "POST", "/v1/users", {"name": f"{tenant}/admin"})
        self.as_root(204, "PUT", f"/v1/users/{tenant}%2Fadmin/policies/admin")
        key = self.as_root(201, "POST", f"/v1/users/{tenant}%2Fadmin/keys").json()
        return tenant, (key["access_key"], key["secret_key"])

    def rights(self, key: Key, world: World | None = None, node: int = 0) -> str:
        """Which of "r" and "w" the key may do in the shared bucket."""
        s3 = client_of(world or self.world, "s3", key, node)
        out = ""
        for letter, call in (("r", s3.get_object), ("w", s3.put_object)):
            try:
                call(Bucket="shared", Key="k" if letter == "r" else "written")
                out += letter
            except botocore.exceptions.ClientError as error:
                self.assertEqual(error.response["ResponseMetadata"]["HTTPStatusCode"], 403, error)
        return out

    def invalid(self, words: str, call: typing.Any, code: str = "ValidationError", **parameters: typing.Any) -> None:
        self.assertIn(words, self.assert_error(code, 400, call, **parameters)["Error"]["Message"])


class WithProvider(WithIam):
    """No provider is configured: the IAM API adds it."""

    provider: Provider

    @classmethod
    def setUpClass(cls) -> None:
        directory = cls.enterClassContext(tempfile.TemporaryDirectory())
        certificate, key = os.path.join(directory, "certificate"), os.path.join(directory, "key")
        cluster.make_certificate(certificate, key)
        cls.provider = cls.enterClassContext(Provider(tls=(certificate, key)))
        cls.SETTINGS = {"oidc.ca_file": certificate}
        super().setUpClass()

    def setUp(self) -> None:
        super().setUp()
        self.host = self.provider.issuer.removeprefix("https://")
        self.described = {"Url": self.provider.issuer, "ClientIDList": [CLIENT_ID]}
        self.trust = trust({"Federated": f"arn:aws:iam:::oidc-provider/{self.host}"}, "sts:AssumeRoleWithWebIdentity",
                           Condition={"StringLike": {f"{self.host}:sub": "repo:acme/*"}})

    def exchange(self, role: Json, sub: str = "repo:acme/site", token: str = "", **claims: typing.Any) -> Key:
        return key_of(self.client("sts").assume_role_with_web_identity(
            RoleArn=role["Arn"], RoleSessionName="job",
            WebIdentityToken=token or self.provider.token(None, sub=sub, **claims)))

    def add_provider(self) -> Json:
        arn = self.iam.create_open_id_connect_provider(**self.described)["OpenIDConnectProviderArn"]
        return {"OpenIDConnectProviderArn": arn}
