"""GET /v1/openapi.json against the product: every operation, every answer that can be provoked."""

import base64
import email.message
import json
import time
import typing
import unittest
import urllib.error
import urllib.parse
import urllib.request

import jsonschema

from with_sessions import JSON_TYPE, send
from world import World, WorldTest

# What needs a fault: full disks, nodes that are away or old, a delete at the same moment.
NEED_A_FAULT = {500, 501, 503, 507}
NEED_A_RACE = {(name, 409) for name in ("putValue", "deleteValue", "changeTtl", "runBatch", "runTransaction")}
# A session policy, which admin_policy_test.py tries.
NEED_A_SESSION = {("getUsage", 403)}
# A provider, and no audit file: sso_test.py and audit_test.py try them.
NEED_A_SETTING = {("beginSignIn", 302), ("verifyAuditLog", 409)}

Json = dict[str, typing.Any]
Key = tuple[str, str]


class Answer(typing.NamedTuple):
    status: int
    headers: email.message.Message
    body: bytes


class Document:
    """The description as a client: sends only what it allows, accepts only what it promises."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.sent = 0
        self.seen: set[tuple[str, int]] = set()
        self.text: Json = json.loads(self.send("GET", "/v1/openapi.json").body)
        self.operations = {
            operation["operationId"]: (method.upper(), path, operation, item.get("parameters", []))
            for path, item in self.text["paths"].items() for method, operation in item.items()
            if method != "parameters"}

    def send(self, method: str, target: str, body: bytes | None = None,
             headers: dict[str, str] | None = None) -> Answer:
        """To one node after the other: they are one store."""
        node = self.world.nodes[self.sent % len(self.world.nodes)]
        self.sent += 1
        request = urllib.request.Request(node.api + target, method=method, data=body, headers=headers or {})
        try:
            with self.world.open(request) as answer:
                return Answer(answer.status, answer.headers, answer.read())
        except urllib.error.HTTPError as error:
            with error:
                return Answer(error.code, error.headers, error.read())

    def resolve(self, part: Json) -> Json:
        while "$ref" in part:
            name: str = part["$ref"]
            part = self.text
            for step in name.removeprefix("#/").split("/"):
                part = part[step]
        return part

    def check(self, value: typing.Any, schema: Json) -> None:
        whole = {**schema, "components": self.text["components"]}
        jsonschema.Draft202012Validator(whole, format_checker=jsonschema.FormatChecker()).validate(value)

    def call(self, name: str, key: Key, body: bytes | None = None, /, **values: typing.Any) -> Answer:
        """Does the operation. In names of `values` "_" stands for "-"."""
        method, path, operation, common = self.operations[name]
        known = {each["name"]: each for each in map(self.resolve, common + operation.get("parameters", []))}
        headers = {"Authorization": "Basic " + base64.b64encode(":".join(key).encode()).decode()}
        query = {}
        for parameter, value in ((each if each in known else each.replace("_", "-"), value)
                                 for each, value in values.items()):
            text = json.dumps(value) if isinstance(value, bool) else str(value)
            if known[parameter]["in"] == "header":
                headers[parameter] = text
            elif known[parameter]["in"] == "query":
                query[parameter] = text
            else:
                path = path.replace("{" + parameter + "}", urllib.parse.quote(text, safe=""))
        if body is not None:
            headers["Content-Type"] = "text/plain"
        answer = self.send(method, path + ("?" + urllib.parse.urlencode(query) if query else ""), body, headers)
        self.judge(name, operation, answer)
        return answer

    def judge(self, name: str, operation: Json, answer: Answer) -> None:
        self.seen.add((name, answer.status))
        assert str(answer.status) in operation["responses"], f"{name}: status {answer.status} is not described"
        promised = self.resolve(operation["responses"][str(answer.status)])
        for header, described in promised.get("headers", {}).items():
            assert not described.get("required") or header in answer.headers, f"{name}: no {header}"
            if header in answer.headers:
                self.check(answer.headers[header], described["schema"])
        content = promised.get("content", {})
        sent_as = answer.headers.get("Content-Type", "")
        if not content:
            assert answer.body == b"", f"{name}: a body that is not described"
        elif "*/*" not in content:
            schema = content[sent_as]["schema"]
            texts = answer.body.splitlines() if sent_as == "application/jsonl" else [answer.body]
            for text in texts:
                self.check(json.loads(text), schema)


class OpenApiTest(WorldTest):
    SETTINGS = {"audit.file": "audit.log"}
    api: Document
    root: Key

    def setUp(self) -> None:
        self.api = Document(self.world)
        keys = self.world.cluster.keys
        self.root = (keys["access_key"], keys["secret_key"])

    def new_user(self, name: str) -> Key:
        basic = {"Authorization": "Basic " + base64.b64encode(":".join(self.root).encode()).decode()}
        self.api.send("POST", "/v1/users", json.dumps({"name": name}).encode(), basic)
        key = json.loads(self.api.send("POST", f"/v1/users/{name}/keys", b"", basic).body)
        return key["access_key"], key["secret_key"]

    def expect(self, status: int, name: str, key: Key, body: bytes | None = None, /,
               **values: typing.Any) -> Answer:
        answer = self.api.call(name, key, body, **values)
        self.assertEqual(answer.status, status, f"{name} {values}: {answer.body!r}")
        return answer

    def administration(self, mine: Key, other: Key) -> None:
        """`mine` owns the namespace "things"."""
        basic = {"Authorization": "Basic " + base64.b64encode(":".join(self.root).encode()).decode()}
        acme = b'{"name": "acme"}'
        self.expect(201, "createTenant", self.root, acme, x_drumlin_request_id="used")
        self.expect(409, "createTenant", self.root, acme)
        self.expect(400, "createTenant", self.root, b'{"name": "a b"}')
        self.api.send("POST", "/v1/users", b'{"name": "acme/admin"}', basic)
        self.api.send("PUT", "/v1/users/acme%2Fadmin/policies/admin", None, basic)
        key = json.loads(self.api.send("POST", "/v1/users/acme%2Fadmin/keys", b"", basic).body)
        admin = (key["access_key"], key["secret_key"])
        for _ in self.world.nodes:  # listing makes each read the table of users
            self.expect(200, "listTenants", self.root)
        self.expect(403, "listTenants", admin)
        self.expect(403, "createTenant", admin, acme)

        self.expect(204, "setQuota", self.root, tenant="acme", bytes=1, objects=2, requests_per_s=999,
                    bytes_per_s="none")
        self.expect(204, "setQuota", self.root, namespace="things", objects=0)
        self.expect(403, "putValue", mine, b"x", namespace="things", key="above the quota")
        self.expect(200, "getUsage", self.root)
        self.expect(200, "getUsage", other)
        self.expect(204, "removeQuota", self.root, namespace="things")
        for name, limit in (("setQuota", {"bytes": 1}), ("removeQuota", {})):
            self.expect(400, name, self.root, **limit)
            self.expect(403, name, admin, tenant="acme", **limit)
            self.expect(404, name, self.root, user="nobody", **limit)
            self.expect(409, name, self.root, tenant="acme", x_drumlin_request_id="used", **limit)

        asked = {"action": "kv:GetValue", "namespace": "things", "key": "k"}
        self.expect(200, "checkAccess", admin, user="admin", **asked)
        self.expect(400, "checkAccess", admin, user="admin", action="kv:GetValue")
        self.expect(403, "checkAccess", admin, user="default/nobody", **asked)
        self.expect(404, "checkAccess", admin, user="nobody", **asked)

        self.expect(403, "deleteTenant", admin, tenant="acme")
        self.expect(409, "deleteTenant", self.root, tenant="acme")
        self.api.send("DELETE", "/v1/users/acme%2Fadmin", None, basic)
        self.expect(204, "deleteTenant", self.root, tenant="acme")
        self.expect(404, "deleteTenant", self.root, tenant="acme")
        for name in ("listTenants", "deleteTenant", "getUsage"):
            method, path, operation, _ = self.api.operations[name]
            self.api.judge(name, operation, self.api.send(method, path.format(tenant="acme") + "?all", None, basic))

    def by_browser(self, name: str, headers: dict[str, str], query: str = "", **fields: str) -> Answer:
        """Follows no redirect."""
        method, path, operation, _ = self.api.operations[name]
        answer = Answer(*send(method, self.world.nodes[0].api + path.format(shard=0, provider="none") + query, headers,
                              json.dumps(fields).encode() if fields else None, self.world.cluster.trust()))
        self.api.judge(name, operation, answer)
        return answer

    def browsers(self, mine: Key, other: Key) -> None:
        """test_every_operation() checks that these have got each status."""
        signed_in = self.by_browser("signIn", JSON_TYPE, access_key=mine[0], secret_key=mine[1])
        cookie = {"Cookie": signed_in.headers["Set-Cookie"].partition(";")[0]}
        session = {**cookie, "x-drumlin-csrf": json.loads(signed_in.body)["csrf_token"]}
        for name in ("getSession", "signOut", "createLink", "verifyAuditLog", "getHistory", "getShardLog"):
            for headers in (cookie, session):
                self.by_browser(name, headers)
            self.by_browser(name, {"Authorization": "Basic " + base64.b64encode(":".join(self.root).encode()).decode()},
                            "?unknown")
        for name in ("signIn", "listProviders", "beginSignIn", "finishSignIn"):
            self.by_browser(name, {})
        self.by_browser("signIn", {"Sec-Fetch-Site": "cross-site"})
        for _ in range(20):
            if self.by_browser("signIn", JSON_TYPE, access_key="unknown", secret_key="wrong").status == 429:
                break
        self.expect(200, "verifyAuditLog", self.root)
        self.expect(200, "getHistory", self.root)
        self.expect(200, "getShardLog", self.root, shard=0, limit=5)
        self.expect(404, "getShardLog", self.root, shard=999)
        self.s3.create_bucket(Bucket="of-root")
        for name, body in (("putObject", b"x"), ("getObject", None), ("createLink", None)):
            self.expect(200, name, self.root, body, bucket="of-root", key="k")
            self.expect(403, name, other, body, bucket="of-root", key="k")
            self.expect(404, name, self.root, body, bucket="nothing", key="k")

    def test_the_document_is_sound(self) -> None:
        for schema in self.api.text["components"]["schemas"].values():
            jsonschema.Draft202012Validator.check_schema(schema)
        for _, path, operation, common in self.api.operations.values():
            parameters = [self.api.resolve(each) for each in common + operation.get("parameters", [])]
            in_path = {each["name"] for each in parameters if each["in"] == "path"}
            self.assertEqual(in_path, {part[1:-1] for part in path.split("/") if part.startswith("{")})
            for status in operation["responses"].values():
                self.assertTrue(self.api.resolve(status)["description"])

    def send_json(self, status: int, name: str, key: Key, /, **fields: typing.Any) -> Json:
        answer = self.expect(status, name, key, json.dumps(fields).encode())
        out: Json = json.loads(answer.body)
        return out

    def several(self, mine: Key, other: Key) -> None:
        """Batches and transactions, on keys that are gone at the end."""
        at = {"namespace": "things"}
        results = self.send_json(200, "runBatch", mine, **at, operations=[
            {"key": "b1", "value": "1"}, {"key": "b2", "value_base64": "/w=="},
            {"key": "b1", "absent": True, "value": "2"}, {"key": "none"}])["results"]
        self.assertEqual((results[2]["error"], results[3]), ("PreconditionFailed", {"absent": True}))
        version = results[0]["version"]
        done = self.send_json(200, "runTransaction", mine, **at, reads=[{"key": "b1"}, {"key": "b2"}],
                              conditions=[{"key": "b1", "version": version}], writes=[{"key": "t1", "value": "x"}])
        self.assertEqual([each.get("value", each.get("value_base64")) for each in done["reads"]], ["1", "/w=="])
        self.assertNotIn("steps", done)
        explained = self.send_json(200, "runTransaction", mine, **at, explain=True,
                                   writes=[{"key": f"t{i}", "value": "x"} for i in range(8)])
        self.assertEqual({each["step"] for each in explained["steps"]}, {"prepare", "decide", "finish", "forget"})
        self.assertEqual({each["answer"] for each in explained["steps"]}, {"yes"})
        named = {**at, "name": "my move", "writes": [{"key": "t1", "value": "y"}, {"key": "b1", "delete": True}]}
        first = self.send_json(200, "runTransaction", mine, **named)
        self.assertEqual(self.send_json(200, "runTransaction", mine, **named), first)
        refused = self.send_json(412, "runTransaction", mine, **at, conditions=[{"key": "b1", "present": True}],
                                 writes=[{"key": "t1", "value": "z"}])
        self.assertEqual((refused["committed"], refused["conditions"][0]["absent"]), (False, True))
        found = json.loads(self.expect(200, "getTransaction", mine, name="my move").body)
        self.assertEqual(found["state"], "committed")
        self.expect(404, "getTransaction", other, name="my move")
        self.expect(400, "getTransaction", mine, name="")
        write = {"key": "t1", "value": "x"}
        for name, list_name in (("runBatch", "operations"), ("runTransaction", "writes")):
            self.expect(400, name, mine, b"{")
            self.send_json(400, name, mine, **{list_name: [{"key": "t1", "value": 1}]}, **at)
            self.send_json(403, name, other, **{list_name: [write]}, **at)
            self.send_json(404, name, mine, **{list_name: [write]}, namespace="nothing")
            self.send_json(413, name, mine, **{list_name: [write] * 10001}, **at)
        self.send_json(200, "runBatch", mine, **at, operations=[
            {"key": key, "delete": True} for key in ("b2", *(f"t{i}" for i in range(8)))])

    def test_every_operation(self) -> None:
        mine, other = self.new_user("alice"), self.new_user("bob")
        time.sleep(1)  # until then a new key may be unknown to other nodes
        at = {"namespace": "things"}
        one = {**at, "key": "a key/ü"}

        self.expect(201, "createNamespace", mine, **at, partitions=4)
        self.expect(200, "createNamespace", mine, **at)
        self.expect(409, "createNamespace", mine, **at, partitions=1)
        self.expect(403, "createNamespace", other, **at)
        self.expect(400, "createNamespace", mine, namespace="No")

        first = self.expect(204, "putValue", mine, b"value", **one, If_None_Match="*").headers["ETag"]
        self.expect(412, "putValue", mine, b"value", **one, If_None_Match="*")
        self.expect(204, "putValue", mine, b"value", **one, If_Match=first, x_drumlin_request_id="r1")
        self.expect(204, "putValue", mine, b"value", **one, If_Match=first, x_drumlin_request_id="r1")
        self.expect(413, "putValue", mine, b"x" * (2**20 + 1), **one)
        self.expect(204, "putValue", mine, b"\xff", **at, key="binary")
        got = self.expect(200, "getValue", mine, **one)
        self.assertEqual((got.body, got.headers["Content-Type"]), (b"value", "text/plain"))
        self.expect(304, "getValue", mine, **one, If_None_Match=got.headers["ETag"])
        self.expect(412, "getValue", mine, **one, If_Match=first)
        self.expect(200, "headValue", mine, **one)
        self.expect(304, "headValue", mine, **one, If_None_Match=got.headers["ETag"])
        self.expect(412, "headValue", mine, **one, If_Match=first)

        self.expect(200, "getNamespaceOrKeys", mine, **at)
        page = json.loads(self.expect(200, "getNamespaceOrKeys", mine, **at, prefix="", limit=1).body)
        self.assertEqual((page["keys"][0]["key"], page["next"]), (one["key"], one["key"]))
        page = json.loads(self.expect(200, "getNamespaceOrKeys", mine, **at, values=True, before="z").body)
        self.assertEqual([each.get("value") for each in page["keys"]], ["value", None])
        count = self.expect(200, "getNamespaceOrKeys", mine, **at, count=True, after="b").body
        self.assertEqual(json.loads(count), {"count": 1})
        lines = self.expect(200, "getNamespaceOrKeys", mine, **at, format="jsonl").body.splitlines()
        self.assertEqual(json.loads(lines[-1]), {"complete": True})
        self.expect(400, "getNamespaceOrKeys", mine, **at, limit=0)
        mine_only = json.loads(self.expect(200, "listNamespaces", mine, prefix="t", after="a", limit=5).body)
        self.assertEqual([each["name"] for each in mine_only["namespaces"]], ["things"])
        self.expect(400, "listNamespaces", mine, limit=1001)

        for ttl in (3600000, "none"):
            version = self.expect(204, "changeTtl", mine, **one, ttl=ttl).headers["ETag"]
            now = self.expect(200, "getValue", mine, **one, If_Match=version)
            self.assertEqual((now.body, "X-Drumlin-Expires" in now.headers), (b"value", ttl != "none"))
        self.expect(412, "changeTtl", mine, **one, ttl=1, If_Match=first)
        self.expect(400, "changeTtl", mine, **one)
        self.expect(403, "changeTtl", other, **one, ttl=1)
        self.expect(404, "changeTtl", mine, **at, key="none", ttl=1)

        self.several(mine, other)
        self.administration(mine, other)
        self.browsers(mine, other)

        for name in ("getValue", "headValue", "putValue", "deleteValue"):
            body = b"x" if name == "putValue" else None
            self.expect(400, name, mine, body, **at, key="\0")
            self.expect(403, name, other, body, **one)
            self.expect(404, name, mine, body, namespace="nothing", key="k")
        for name in ("getNamespaceOrKeys", "deleteNamespace"):
            self.expect(403, name, other, **at)
            self.expect(404, name, mine, namespace="nothing")
        for name, (_, path, operation, _) in self.api.operations.items():
            values = {part[1:-1]: "1" for part in path.split("/") if part.startswith("{")}
            if operation.get("security") != []:
                self.expect(401, name, (mine[0], "wrong"), **values)

        self.expect(409, "deleteNamespace", mine, **at)
        self.expect(412, "deleteValue", mine, **one, If_Match=first)
        for key in (one["key"], "binary", "none"):
            self.expect(204, "deleteValue", mine, **at, key=key)
        self.expect(204, "deleteNamespace", mine, **at)
        self.assertEqual(self.api.send("DELETE", "/v1/kv/things?all", None, {
            "Authorization": "Basic " + base64.b64encode(":".join(mine).encode()).decode()}).status, 400)
        self.api.seen.add(("deleteNamespace", 400))

        described = {(name, int(status)) for name, (_, _, operation, _) in self.api.operations.items()
                     for status in operation["responses"] if int(status) not in NEED_A_FAULT}
        self.assertEqual(described - NEED_A_RACE - NEED_A_SESSION - NEED_A_SETTING, self.api.seen)


class Three(OpenApiTest):
    NODES = 3


if __name__ == "__main__":
    unittest.main()
