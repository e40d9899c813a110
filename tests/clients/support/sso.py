"""A cluster with single sign-on, and its identity provider."""

import typing
import urllib.parse

import botocore
import botocore.config
from support.api import Json
from support.oidc import Provider
from support.sessions import SESSION_COOKIE, Answer, Headers, WithSessions, allow, send
from support.world import REGION, new_client

ROLE = "arn:aws:iam:::role/any"
SIGN_IN_COOKIE = "drumlin-sign-in"


def bearer(token: str) -> Headers:
    return {"Authorization": "Bearer " + token}


def query_of(url: str) -> dict[str, str]:
    return dict(urllib.parse.parse_qsl(url.partition("?")[2]))


class WithProvider(WithSessions):
    provider: Provider
    prepared = False

    def setUp(self) -> None:
        if self.prepared:
            return
        type(self).prepared = True
        self.s3.create_bucket(Bucket="shared")
        self.s3.put_object(Bucket="shared", Key="k", Body=b"content")
        for name, policy in (("read", allow("s3:GetObject", resource="arn:aws:s3:::shared/*")),
                             ("write", allow("s3:*", "kv:*")), ("status", allow("admin:ViewStatus"))):
            self.as_root(204, "PUT", f"/v1/policies/{name}", policy)
        for group, attached in (("developers", "write"), ("admins", "status")):
            self.as_root(201, "POST", "/v1/groups", {"name": group})
            self.as_root(204, "PUT", f"/v1/groups/{group}/policies/{attached}")

    def assume(self, token: str, **parameters: typing.Any) -> Json:
        sts = new_client("sts", endpoint_url=self.world.nodes[0].s3, region_name=REGION, verify=self.world.cluster.ca,
                         config=botocore.config.Config(signature_version=botocore.UNSIGNED,
                                                       retries={"total_max_attempts": 1}))
        out: Json = sts.assume_role_with_web_identity(RoleArn=ROLE, RoleSessionName="test", WebIdentityToken=token,
                                                      **parameters)
        return out

    def client_of(self, assumed: Json, node: int = 0) -> typing.Any:
        keys = assumed["Credentials"]
        return new_client("s3", endpoint_url=self.world.nodes[node].s3, region_name=REGION,
                          verify=self.world.cluster.ca, aws_access_key_id=keys["AccessKeyId"],
                          aws_secret_access_key=keys["SecretAccessKey"], aws_session_token=keys["SessionToken"])

    def refused(self, token: str, why: str, code: str = "InvalidIdentityToken") -> None:
        """By both ports."""
        self.assertIn(why, self.assert_error(code, 400, self.assume, token)["Error"]["Message"])
        self.assertIn(why, self.ask(401, "GET", "/v1/session", bearer(token)).json()["message"])

    def begin(self, name: str = "corp") -> tuple[str, Headers]:
        """The provider's URL, and the cookie that the browser keeps meanwhile."""
        answer = self.ask(302, "GET", f"/v1/session/providers/{name}")
        self.assertIn(SIGN_IN_COOKIE, answer.cookies(), answer.headers["Location"])
        return answer.headers["Location"], {"Cookie": f"{SIGN_IN_COOKIE}={answer.cookies()[SIGN_IN_COOKIE].value}"}

    def log_in(self, url: str, login: str) -> str:
        """Follows the provider's redirects, and returns the target on the node where they end."""
        jar: dict[str, str] = {}
        for _ in range(5):
            if not url.startswith(self.provider.issuer + "/"):
                return url.removeprefix(self.world.nodes[0].api)
            form = f"login={login}".encode() if "/interaction/" in url else None
            answer = send("POST" if form else "GET", url, {"Cookie": "; ".join(map("=".join, jar.items()))}, form,
                          self.provider.trust)
            self.assertIn("Location", answer.headers, answer.body)
            jar.update({name: each.value for name, each in answer.cookies().items()})
            url = urllib.parse.urljoin(url, answer.headers["Location"])
        raise AssertionError("the provider redirects without end")

    def single_sign_on(self, login: str, name: str = "corp", node: int = 0) -> Answer:
        url, cookie = self.begin(name)
        host = {"Host": urllib.parse.urlsplit(self.world.nodes[0].api).netloc}  # as a load balancer passes it on
        return self.ask(302, "GET", self.log_in(url, login), {**cookie, **host}, node=node)

    def failed(self, answer: Answer, why: str) -> None:
        self.assertNotIn(SESSION_COOKIE, answer.cookies())
        self.assertIn(why, query_of(answer.headers["Location"])["error"])
