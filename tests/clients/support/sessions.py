"""Single HTTP requests that follow no redirect and keep no cookie, so that tests see all that a browser would."""

import email.message
import http.client
import http.cookies
import json
import ssl
import typing
import urllib.parse

from support.api import Json, basic
from support.world import WorldTest

SESSION_COOKIE = "drumlin-session"
JSON_TYPE = {"Content-Type": "application/json"}
Headers = dict[str, str]


class Answer(typing.NamedTuple):
    status: int
    headers: email.message.Message
    body: bytes

    def json(self) -> typing.Any:
        return json.loads(self.body)

    def cookies(self) -> http.cookies.SimpleCookie:
        out = http.cookies.SimpleCookie()
        for line in self.headers.get_all("Set-Cookie", []):
            out.load(line)
        return out


def send(method: str, url: str, headers: Headers | None = None, body: bytes | None = None,
         trust: ssl.SSLContext | None = None) -> Answer:
    parts = urllib.parse.urlsplit(url)
    connection = (http.client.HTTPSConnection(parts.netloc, timeout=30, context=trust) if parts.scheme == "https"
                  else http.client.HTTPConnection(parts.netloc, timeout=30))
    try:
        connection.request(method, parts.path + ("?" + parts.query if parts.query else ""), body, headers or {})
        answer = connection.getresponse()
        return Answer(answer.status, answer.headers, answer.read())
    finally:
        connection.close()


def allow(*actions: str, resource: str = "*") -> Json:
    return {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": list(actions), "Resource": resource}]}


class WithSessions(WorldTest):
    def root_key(self) -> tuple[str, str]:
        return self.world.cluster.keys["access_key"], self.world.cluster.keys["secret_key"]

    def ask(self, status: int, method: str, target: str, headers: Headers | None = None,
            body: bytes | Json | None = None, node: int = 0) -> Answer:
        """A request to the API port, which must get this status."""
        data = json.dumps(body).encode() if isinstance(body, dict) else body
        answer = send(method, self.world.nodes[node].api + target, headers, data, self.world.cluster.trust())
        self.assertEqual(answer.status, status, f"{method} {target}: {answer.body!r}")
        return answer

    def as_root(self, status: int, method: str, target: str, body: bytes | Json | None = None) -> Answer:
        return self.ask(status, method, target, {"Authorization": basic(self.root_key())}, body)

    def new_user(self, name: str) -> tuple[str, str]:
        self.as_root(201, "POST", "/v1/users", {"name": name})
        key = self.as_root(201, "POST", f"/v1/users/{name}/keys").json()
        return key["access_key"], key["secret_key"]

    def post_key(self, status: int, key: tuple[str, str], headers: Headers | None = None) -> Answer:
        return self.ask(status, "POST", "/v1/session", {**JSON_TYPE, **(headers or {})},
                        {"access_key": key[0], "secret_key": key[1]})

    def session_of(self, answer: Answer) -> Headers:
        """What the console sends after this answer has signed it in."""
        cookie = {"Cookie": f"{SESSION_COOKIE}={answer.cookies()[SESSION_COOKIE].value}"}
        return {**cookie, "x-drumlin-csrf": self.ask(200, "GET", "/v1/session", cookie).json()["csrf_token"]}

    def sign_in(self, key: tuple[str, str]) -> Headers:
        return self.session_of(self.post_key(200, key))
