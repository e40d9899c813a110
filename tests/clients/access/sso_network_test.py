"""How nodes reach a provider: under another name, after redirects and through a proxy. All on loopback."""

import collections.abc
import contextlib
import http.server
import json
import os
import select
import socket
import ssl
import tempfile
import threading
import typing
import unittest
import unittest.mock
import urllib.parse

from support.api import Json, basic
from support.oidc import Provider
from support.sessions import Answer, send
from support.sso import WithProvider, bearer, query_of
from support.world import World, cluster

DISCOVERY = "/.well-known/openid-configuration"
GOOGLE = "accounts.google.com"  # only compared: the keys come from keys_url
Redirect = tuple[int, str]


class Handler(http.server.BaseHTTPRequestHandler):
    server: "Mock"

    def log_message(self, *unused: typing.Any) -> None:
        pass

    def respond(self, status: int, body: bytes = b"", location: str = "") -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        if location:
            self.send_header("Location", location)
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self) -> None:
        self.server.seen.append((self.path, self.headers.get("Authorization", "")))
        answer = self.server.routes.get(self.path, (404, ""))
        if isinstance(answer, tuple):
            self.respond(answer[0], location=answer[1])
        else:
            self.respond(200, json.dumps(answer).encode())

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.do_GET()

    def do_CONNECT(self) -> None:
        self.server.seen.append((self.path, self.headers.get("Proxy-Authorization", "")))
        if self.path not in self.server.tunnels:
            self.respond(403)
            return
        with socket.create_connection(("127.0.0.1", self.server.tunnels[self.path].server_port)) as far:
            self.wfile.write(b"HTTP/1.1 200 Connection established\r\n\r\n")
            other = {self.connection: far, far: self.connection}
            with contextlib.suppress(OSError):
                while (ready := select.select(list(other), [], [], 30)[0]) and (data := ready[0].recv(65536)):
                    other[ready[0]].sendall(data)


class Mock(http.server.ThreadingHTTPServer):
    """Answers with the documents and redirects in `routes`. As a proxy it connects only to `tunnels`."""

    def __init__(self, routes: dict[str, Json | Redirect], tls: ssl.SSLContext | None) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.routes = routes
        self.tunnels: dict[str, Mock] = {}
        self.seen: list[tuple[str, str]] = []  # the target and the credentials of each request
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()


class Network(WithProvider):
    """Each test starts a node of its own. The real provider only signs tokens."""

    directory: str
    certificate: str
    tls: ssl.SSLContext
    keys: Json

    @classmethod
    def setUpClass(cls) -> None:
        cls.provider = cls.enterClassContext(Provider())
        cls.keys = send("GET", cls.provider.issuer + "/jwks").json()
        cls.directory = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.certificate, key = (os.path.join(cls.directory, name) for name in ("certificate", "key"))
        with unittest.mock.patch.object(cluster, "CERTIFICATE",
                                        cluster.CERTIFICATE.replace("DNS:localhost", "IP:127.0.0.2")):
            cluster.make_certificate(cls.certificate, key)
        cls.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        cls.tls.load_cert_chain(cls.certificate, key)

    def setUp(self) -> None:
        pass

    def mock(self, routes: dict[str, Json | Redirect] | None = None, https: bool = False) -> Mock:
        out = self.enterContext(Mock({"/keys": self.keys, **(routes or {})}, self.tls if https else None))
        self.addCleanup(out.shutdown)
        return out

    def closed_address(self, host: str = "127.0.0.1") -> str:
        """One of this test's own that refuses connections."""
        held = self.enterContext(socket.socket())
        held.bind((host, 0))
        return f"{host}:{held.getsockname()[1]}"

    @contextlib.contextmanager
    def node(self, *providers: str, settings: dict[str, str] | None = None,
             **variables: str) -> collections.abc.Iterator[None]:
        environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        with unittest.mock.patch.dict(os.environ, {**environment, **variables}, clear=True), World(
                settings={"oidc.providers": ",".join(providers), "oidc.ca_file": self.certificate, **(settings or {})},
                tls=False) as world:
            self.world = type(self).world = world
            yield

    def shown(self, status: int, issuer: str, audience: str = "drumlin") -> Json:
        token = self.provider.token(iss=issuer, aud=audience, sub="someone", policy="readonly")
        out: Json = self.ask(status, "GET", "/v1/session", bearer(token)).json()
        return out

    def by_browser(self, name: str, issuer: str, server: Mock, path: str, audience: str) -> tuple[str, Answer]:
        """Where the browser is sent, and how the sign-in ends if `server` has the ID token at `path`."""
        url, cookie = self.begin(name)
        asked = query_of(url)
        server.routes[path] = {"id_token": self.provider.token(iss=issuer, aud=audience, sub="someone",
                                                               policy="readonly", nonce=asked["nonce"])}
        query = urllib.parse.urlencode({"code": "the-code", "state": asked["state"]})
        return url.partition("?")[0], self.ask(302, "GET", "/v1/session/callback?" + query, cookie)

    def test_an_issuer_that_nodes_know_under_another_name(self) -> None:
        issuer = f"http://{self.closed_address()}/realm"
        inner = self.mock({"/realm" + DISCOVERY: {
            "issuer": issuer, "jwks_uri": issuer.replace("/realm", "/keys"), "token_endpoint": issuer + "/token",
            "authorization_endpoint": issuer + "/auth"}})
        with self.node(f"keys {issuer} client_id=keys keys_url={inner.url}/keys",
                       f"urls {issuer} client_id=urls keys_url={inner.url}/keys token_url={inner.url}/realm/token "
                       f"authorization_url={issuer}/auth",
                       f"found {issuer} client_id=found discovery_url={inner.url}/realm{DISCOVERY}"):
            self.shown(200, issuer, "keys")
            for name in ("urls", "keys", "found"):
                url, answer = self.by_browser(name, issuer, inner, "/realm/token", name)
                self.assertEqual(url, issuer + "/auth")
                self.session_of(answer)
                if name == "urls":
                    self.assertEqual({path for path, _ in inner.seen}, {"/keys", "/realm/token"})

    def test_tokens_work_while_discovery_fails(self) -> None:
        issuer = "http://" + self.closed_address()
        with self.node(f"corp {issuer} client_id=drumlin keys_url={self.mock().url}/keys"):
            self.failed(self.ask(302, "GET", "/v1/session/providers/corp"), "discovery_url=")
            self.shown(200, issuer)

    def test_both_spellings_of_googles_issuer_are_one_user(self) -> None:
        keys = self.mock().url + "/keys"
        with self.node(f"full https://{GOOGLE} audience=full keys_url={keys}",
                       f"bare {GOOGLE} audience=bare keys_url={keys}"):
            for name in ("full", "bare"):
                for issuer in (GOOGLE, "https://" + GOOGLE):
                    self.assertEqual(self.shown(200, issuer, name)["user"], "someone@" + name)
            self.shown(401, "http://" + GOOGLE, "full")

    def test_redirects_are_followed_without_secrets_or_loss_of_tls(self) -> None:
        plain, other = self.mock(), self.mock(https=True)
        first = self.mock({DISCOVERY: (301, "/moved/a"), "/moved/a": (308, "b"), "/away": (302, other.url + "/keys"),
                           "/down": (302, plain.url + "/keys"), "/loop": (307, "/loop")}, https=True)
        first.routes["/moved/b"] = {"issuer": first.url, "jwks_uri": first.url + "/away"}
        token_file = os.path.join(self.directory, "token")
        cluster.write_private(token_file, "of-the-node")
        with self.node(f"corp {first.url} audience=drumlin token_file={token_file}",
                       *(f"{name} {first.url} audience={name} keys_url={first.url}/{name}"
                         for name in ("down", "loop"))):
            self.shown(200, first.url)
            self.assertEqual({sent for _, sent in first.seen}, {"Bearer of-the-node"})
            self.assertEqual(other.seen, [("/keys", "")])
            self.assertIn("from https to http", self.shown(503, first.url, "down")["message"])
            self.assertEqual(plain.seen, [])
            self.assertIn("more than 5 times", self.shown(503, first.url, "loop")["message"])

    def test_a_code_follows_a_redirect_only_within_its_origin(self) -> None:
        other = self.mock()
        own = self.mock({"/near": (307, "/token"), "/far": (307, other.url + "/token")})
        with self.node(*(f"{name} {own.url} client_id={name} client_secret=hidden keys_url={own.url}/keys "
                         f"authorization_url={own.url}/auth token_url={own.url}/{name}" for name in ("near", "far"))):
            self.session_of(self.by_browser("near", own.url, own, "/token", "near")[1])
            self.assertIn(("/token", basic(("near", "hidden"))), own.seen)
            self.failed(self.by_browser("far", own.url, other, "/token", "far")[1], "token_url=")
            self.assertEqual(other.seen, [])

    def behind(self, proxy: Mock) -> str:
        """The issuer of a provider that only the proxy reaches."""
        address = self.closed_address("127.0.0.2")
        issuer = "https://" + address
        proxy.tunnels[address] = self.mock({DISCOVERY: {"issuer": issuer, "jwks_uri": issuer + "/keys"}}, https=True)
        return issuer

    def test_the_setting_names_a_proxy(self) -> None:
        proxy, near, refused = self.mock(), self.mock(https=True), self.mock(https=True)
        issuer = self.behind(proxy)
        settings = {"oidc.proxy": proxy.url.replace("//", "//user:p%40ss@"),
                    "oidc.no_proxy": near.url.removeprefix("https://")}
        with self.node(f"corp {issuer} audience=drumlin", f"near {near.url} audience=drumlin keys_url={near.url}/keys",
                       f"refused {refused.url} audience=drumlin", settings=settings):
            self.shown(200, issuer)
            self.shown(200, near.url)
            self.assertEqual(set(proxy.seen), {(issuer.removeprefix("https://"), basic(("user", "p@ss")))})
            self.assertIn("answered 403 to CONNECT", self.shown(503, refused.url)["message"])
            self.assertEqual(refused.seen, [])
            self.assertNotIn("p%40ss", self.world.nodes[0].log_tail(1000))

    def test_the_environment_names_a_proxy(self) -> None:
        proxy = self.mock()
        issuer, excepted = self.behind(proxy), self.behind(proxy)
        refused = "https://" + self.closed_address("127.0.0.2")
        entries = [f"p{number} {each} audience=drumlin" for number, each in enumerate((issuer, excepted, refused))]
        with self.node(*entries, HTTPS_PROXY=proxy.url, NO_PROXY="id.test, " + excepted.removeprefix("https://")):
            self.shown(200, issuer)
            self.shown(503, excepted)
            self.assertIn("to CONNECT; without it: ", self.shown(503, refused)["message"])
        with self.node(*entries, settings={"oidc.proxy": "none"}, HTTPS_PROXY=proxy.url):
            self.shown(503, issuer)

    def test_a_wrong_proxy_stops_the_start_only_as_a_setting(self) -> None:
        wrong = "socks5://user:hidden@" + self.closed_address()
        with self.assertRaises(cluster.ClusterError) as caught, World(settings={"oidc.proxy": wrong}):
            pass
        self.assertIn("oidc.proxy: a proxy is http://HOST:PORT", str(caught.exception))
        self.assertNotIn("hidden", str(caught.exception))
        with self.node(self.provider.entry(), HTTPS_PROXY=wrong):
            self.assertIn("HTTPS_PROXY is not used", self.world.nodes[0].log_tail(1000))


if __name__ == "__main__":
    unittest.main()
