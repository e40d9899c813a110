"""GET /v1/openapi.json against the product: every operation is called, and each response must be as described."""

import email.message
import json
import tempfile
import typing
import unittest
import urllib.parse
import urllib.request

import jsonschema
import openapi_spec_validator
from support.api import basic, eventually
from support.sessions import send
from support.world import WorldTest

# The success of these needs a lost disk, a fourth node, a provider, a second site, another server or the program
# `drumlin backup`. A stream has no end: test_stream() reads its beginning.
SUCCEED_ELSEWHERE = {"acceptLoss", "getLoss", "replaceDisks", "getReplacementCost", "drainNode", "removeNode",
                     "moveReplica", "beginSignIn", "followSite", "switchSites", "promoteSite", "verifySite",
                     "listLostChanges", "answerOtherSite", "checkRemote", "listUnusedObjects",
                     "runBackupStep", "watchChanges"}

Json = dict[str, typing.Any]
Key = tuple[str, str]


class Answer(typing.NamedTuple):
    status: int
    headers: email.message.Message
    body: bytes

    def json(self) -> typing.Any:
        return json.loads(self.body)


class Operation(typing.NamedTuple):
    method: str
    path: str
    fields: Json


def closed(schema: Json) -> Json:
    """The document lets later releases add members. This release must send none that it does not describe."""
    return {"additionalProperties": False, **schema} if "properties" in schema else schema


class Document:
    """The document as a client: it sends only what is described, and accepts only what is promised."""

    def __init__(self, url: str, trust: typing.Any) -> None:
        self.url, self.trust = url, trust
        self.succeeded: set[str] = set()
        self.text: Json = self.send("GET", "/v1/openapi.json", {}).json()
        self.schemas = {name: closed(each) for name, each in self.text["components"]["schemas"].items()}
        self.operations = {fields["operationId"]: Operation(method.upper(), path, fields)
                           for path, item in self.text["paths"].items() for method, fields in item.items()}

    def send(self, method: str, target: str, headers: dict[str, str], body: bytes | None = None) -> Answer:
        return Answer(*send(method, self.url + target, headers, body, self.trust))

    def resolve(self, part: Json) -> Json:
        if "$ref" not in part:
            return part
        kind, name = part["$ref"].split("/")[2:]
        found: Json = self.text["components"][kind][name]
        return found

    def parameters(self, name: str) -> dict[str, Json]:
        return {each["name"]: each for each in map(self.resolve, self.operations[name].fields["parameters"])}

    def check(self, value: typing.Any, schema: Json) -> None:
        jsonschema.Draft202012Validator({**schema, "components": {"schemas": self.schemas}}).validate(value)

    def call(self, name: str, key: Key, body: Json | bytes | None, values: Json) -> Answer:
        """In the names of `values`, "_" may stand for "-"."""
        method, path, fields = self.operations[name]
        known = self.parameters(name)
        headers = {"Authorization": basic(key)}
        query: Json = {}
        for given, value in values.items():
            parameter = known[given if given in known else given.replace("_", "-")]
            self.check(value, parameter["schema"])
            text = json.dumps(value) if isinstance(value, bool) else value
            if parameter["in"] == "path":
                path = path.replace("{" + given + "}", urllib.parse.quote(str(text), safe=""))
            else:
                (headers if parameter["in"] == "header" else query)[parameter["name"]] = text
        if body is not None:
            [(headers["Content-Type"], media)] = fields["requestBody"]["content"].items()
            if isinstance(body, dict):
                self.check(body, media["schema"])
                body = json.dumps(body).encode()
        target = path + ("?" + urllib.parse.urlencode(query, doseq=True) if query else "")
        return self.judge(name, self.send(method, target, headers, body))

    def judge(self, name: str, answer: Answer) -> Answer:
        responses = self.operations[name].fields["responses"]
        assert str(answer.status) in responses, f"{name}: status {answer.status} is not described: {answer.body!r}"
        if answer.status < 400:
            self.succeeded.add(name)
        if self.operations[name].path.startswith("/v1/s3/"):  # its headers and errors are those of S3
            return answer
        promised = self.resolve(responses[str(answer.status)])
        for header, described in promised.get("headers", {}).items():
            assert not described.get("required") or header in answer.headers, f"{name}: no {header}"
            if header in answer.headers:
                self.check(answer.headers[header], described["schema"])
        described_headers = {header.lower() for header in promised.get("headers", {})}
        for header in map(str.lower, answer.headers):
            assert not header.startswith("x-drumlin-") or header in described_headers, f"{name}: {header}"
        content = promised.get("content", {})
        media_type = answer.headers.get("Content-Type", "").partition(";")[0]
        if not content:
            assert answer.body == b"", f"{name}: its body is not described"
        elif media_type == "application/jsonl":
            for line in answer.body.splitlines():
                self.check(json.loads(line), promised["x-json-lines"])
        elif "application/octet-stream" not in content:  # stored bytes have the type that they were written with
            self.check(answer.json() if media_type == "application/json" else answer.body.decode(),
                       content[media_type]["schema"])
        return answer


class OpenApiTest(WorldTest):
    NODES = 3
    SETTINGS = {"audit.file": "audit.log"}

    def setUp(self) -> None:
        self.api = Document(self.world.nodes[0].api, self.world.cluster.trust())
        self.root = (self.world.cluster.keys["access_key"], self.world.cluster.keys["secret_key"])
        self.as_root = {"Authorization": basic(self.root)}

    def expect(self, status: int, name: str, body: Json | bytes | None = None, key: Key | None = None, /,
               **values: typing.Any) -> Answer:
        answer = self.api.call(name, key or self.root, body, values)
        self.assertEqual(answer.status, status, f"{name} {values}: {answer.body!r}")
        return answer

    def test_the_document_is_valid(self) -> None:
        openapi_spec_validator.validate(self.api.text)
        self.assertEqual(len(self.api.operations), sum(map(len, self.api.text["paths"].values())))
        whole = json.dumps(self.api.text)
        self.assertEqual([name for name in self.api.schemas if f'/schemas/{name}"' not in whole], [])

    def test_credentials_and_request_ids_are_taken_where_described(self) -> None:
        for name, (method, path, fields) in self.api.operations.items():
            with self.subTest(name):
                target = path.format_map(dict.fromkeys(self.api.parameters(name), "999"))
                anonymous = self.api.judge(name, self.api.send(method, target, {}))
                self.assertEqual(anonymous.status == 401, fields.get("security") != [])
                if method == "HEAD" or path.startswith("/v1/s3/"):
                    continue
                # An empty id is always refused, so nothing is changed; the message tells the reasons apart.
                refusal = self.api.judge(name, self.api.send(
                    method, target, {**self.as_root, "x-drumlin-request-id": ""}))
                self.assertEqual(refusal.status, 400)
                self.assertEqual("takes no header" in refusal.json()["message"],
                                 "x-drumlin-request-id" not in self.api.parameters(name))

    def test_stream(self) -> None:
        self.expect(201, "createNamespace", namespace="streamed")
        cursor = self.expect(200, "getChanges", namespace="streamed", format="json").json()["next"]
        self.expect(204, "putValue", b"1", namespace="streamed", key="k")
        request = urllib.request.Request(self.api.url + "/v1/watch?namespace=streamed",
                                         headers={**self.as_root, "Last-Event-ID": cursor})
        with self.world.open(request) as stream:
            self.assertIn(stream.headers["Content-Type"],
                          self.api.operations["watchChanges"].fields["responses"]["200"]["content"])
            data = next(line for _, line in zip(range(10), stream, strict=False) if line.startswith(b"data:"))
        self.api.check(json.loads(data.removeprefix(b"data:")), self.api.schemas["Change"])

    def test_every_operation(self) -> None:
        self.expect(201, "createNamespace", namespace="things", partitions=4)
        self.s3.create_bucket(Bucket="photos")
        for area in (self.values, self.lists, self.transactions, self.search, self.changes, self.users, self.tenants,
                     self.browsers, self.remotes, self.node, self.cluster, self.namespaces):
            with self.subTest(area.__name__):
                area()
        self.assertEqual(self.api.operations.keys() - self.api.succeeded, SUCCEED_ELSEWHERE)

    def remotes(self) -> None:
        tier = {"kind": "tier", "urls": ["http://127.0.0.1:1"], "bucket": "cold", "user": "u", "secret": "s"}
        self.expect(400, "putRemote", tier, remote="COLD")
        twice = json.dumps(tier).replace("{", '{"bucket": "other", ').encode()
        self.assertIn(b"comes twice", self.expect(400, "putRemote", twice, remote="COLD", no_check=True).body)
        self.expect(200, "putRemote", tier, remote="COLD", no_check=True)
        self.expect(409, "putRemote", tier, remote="COLD", only_new=True)
        version = self.expect(200, "getRemote", remote="COLD").json()["version"]
        for status, name in ((200, "COLD"), (409, "COLD"), (404, "GONE")):
            self.expect(status, "putRemote", tier | {"tenants": ["*"]}, remote=name, if_version=version)
        broker = {"kind": "nats", "urls": ["nats://127.0.0.1:1"], "topic": "s", "plain": True, "tenants": ["*"]}
        self.expect(200, "putRemote", broker, remote="events", no_check=True)
        for operation, status in (("listRemotes", 200), ("getRemote", 200), ("checkRemote", 400), ("pauseRemote", 200),
                                  ("resumeRemote", 200), ("removeRemote", 200), ("getRemote", 404)):
            for name in ("COLD", "events"):
                self.expect(status, operation, **({} if operation == "listRemotes" else {"remote": name}))

    def values(self) -> None:
        one = {"namespace": "things", "key": "a key/ü"}
        made = self.expect(204, "putValue", b"\xff", **one, If_None_Match="*", ttl="1h").headers
        self.expect(412, "putValue", b"", **one, If_None_Match="*")
        self.expect(204, "putValue", b"\xfe", **one, If_Match=made["ETag"], x_drumlin_request_id="used")
        self.expect(409, "putValue", b"other", **one, x_drumlin_request_id="used")
        self.expect(413, "putValue", b"x" * (2**20 + 1), **one)
        etag = self.expect(204, "changeTtl", **one, ttl="2h",
                           X_Drumlin_If_Created=made["X-Drumlin-Created"]).headers["ETag"]
        for name in ("getValue", "headValue"):
            self.assertIn("X-Drumlin-Expires", self.expect(200, name, **one).headers)
            self.expect(304, name, **one, If_None_Match=etag, wait="10ms")
            self.expect(412, name, **one, If_Match=made["ETag"])
            self.expect(404, name, namespace="things", key="absent")
            self.expect(400, name, namespace="things", key="\0")
        self.expect(404, "changeTtl", namespace="things", key="absent", ttl="none")
        self.expect(412, "deleteValue", **one, If_Match=made["ETag"])
        self.expect(204, "deleteValue", namespace="things", key="absent")

    def lists(self) -> None:
        at = {"namespace": "things", "prefix": ""}
        for key in ("b", "c/1", "c/2"):
            self.expect(204, "putValue", b"text", namespace="things", key=key)
        self.assertIn("next", self.expect(200, "listKeys", **at, limit=2, values=True, before="z").json())
        page = self.expect(200, "listKeys", **at, consistent=True, order="descending", delimiter="/", cursor=True)
        self.assertLessEqual({"prefixes", "cursor", "digest"}, page.json().keys())
        self.assertEqual(self.expect(200, "listKeys", **at, count=True, after="b").json()["count"], 2)
        self.expect(200, "listKeys", **at, format="jsonl", values=True, limit=2)
        self.expect(200, "listKeys", **at, format="jsonl", delimiter="/", consistent=True, cursor=True)
        self.expect(400, "listKeys", **at, limit=1001)
        self.assertEqual(self.expect(200, "deleteKeys", namespace="things", prefix="c/").json()["deleted"], 2)
        for name in ("listKeys", "deleteKeys"):
            self.expect(404, name, namespace="nothing", prefix="")

    def transactions(self) -> None:
        at = {"namespace": "things"}
        self.expect(200, "runBatch", {**at, "operations": [
            {"key": "t/1", "value": "x", "ttl": "1h", "content_type": "text/plain"}, {"key": "t/n", "add": 1.5},
            {"key": "t/2", "value_base64": "/w==", "ttl": 3600000}, {"key": "b", "absent": True, "delete": True},
            {"key": "absent"}, {"key": "b"}, {"key": "b", "add": "1"}]})
        read = self.expect(200, "runTransaction", {**at, "reads": [
            {"key": "t/2"}, {"prefix": "t/"}, {"prefix": "", "after": "z", "before": "a", "limit": 1,
                                               "order": "descending", "delimiter": "/"}]}).json()["reads"]
        self.expect(200, "runTransaction", {
            **at, "explain": True,
            "conditions": [{"prefix": "t/", "digest": read[1]["digest"]},
                           {"key": "t/2", "created": read[0]["created"]}],
            "writes": [{"key": f"u/{i}", "value": "x"} for i in range(8)] + [
                {"key": "t/n", "add": -1}, {"key": "t/3", "move_from": {"key": "t/2", "version": read[0]["version"]}},
                {"bucket": "photos", "key": "copy", "copy_from": {"key": "b"}, "metadata": {"camera": "x"}}]})
        self.expect(200, "runTransaction", {**at, "name": "my move", "writes": [{"prefix": "u/", "delete": True}]})
        self.expect(409, "runTransaction", {**at, "name": "my move", "writes": [{"key": "b", "delete": True}]})
        self.expect(409, "runTransaction", {**at, "writes": [{"key": "b", "add": 1}]})
        self.expect(412, "runTransaction", {**at, "conditions": [{"key": "absent", "present": True},
                                                                 {"prefix": "t/", "absent": True}],
                                            "writes": [{"key": "b", "value": "z"}]})
        self.expect(200, "getTransaction", name="my move")
        self.expect(404, "getTransaction", name="unknown")
        self.expect(200, "listOpenTransactions")
        for name, member in (("runBatch", "operations"), ("runTransaction", "writes")):
            self.expect(400, name, b"{")
            self.expect(404, name, {"namespace": "nothing", member: [{"key": "k", "value": ""}]})
            self.expect(413, name, {**at, member: [{"key": "k", "value": "x" * (2**20 + 1)}]})

    def search(self) -> None:
        self.expect(204, "putIndex", bucket="photos", index="size", field="size", type="number", order="descending")
        self.expect(204, "putIndex", bucket="photos", index="camera", field="meta:camera")
        eventually(lambda: all(index["ready"]
                               for index in self.expect(200, "listIndexes", bucket="photos").json()["indexes"]))
        for order in ("size", "camera"):
            found = self.expect(200, "search", bucket="photos", where=["size>0", "camera=x"], order=order, limit=5)
            self.assertEqual(len(found.json()["objects"]), 1)
        self.expect(404, "search", namespace="nothing", order="size")
        self.expect(204, "deleteIndex", bucket="photos", index="size")

    def changes(self) -> None:
        at, group = {"namespace": "things"}, {"namespace": "things", "group": "workers"}
        self.expect(204, "putConsumerGroup", **group, prefix="job", max_attempts=1)
        cursor = self.expect(200, "getChanges", **at, format="json").json()["next"]
        for value in (b"first", b"\xff"):
            self.expect(204, "putValue", value, **at, key="job")
        asked = {**at, "after": cursor, "before": True, "values": True, "kinds": ["written", "deleted"], "wait": "10s"}
        eventually(lambda: len(self.expect(200, "getChanges", **asked, format="json").json()["changes"]) == 2)
        *lines, last = map(json.loads, self.api.send(
            "GET", f"/v1/changes?namespace=things&after={cursor}&format=jsonl", self.as_root).body.splitlines())
        self.api.check({"changes": lines, **last}, self.api.schemas["ChangePage"])
        self.assertEqual(self.api.send("GET", "/v1/changes?namespace=things&format=xml", self.as_root).status, 400)
        self.expect(404, "watchChanges", namespace="nothing")
        self.groups(group)
        self.assertEqual(len(self.expect(200, "listConsumers").json()["consumers"]), 1)
        self.expect(204, "deleteConsumerGroup", **group)
        self.expect(404, "pullChanges", **group, format="json")
        for name in ("listUndelivered", "resendUndelivered", "discardUndelivered"):
            self.expect(200, name, bucket="photos", after="")

    def groups(self, group: Json) -> None:
        def pull() -> Json:
            pulled = self.expect(200, "pullChanges", **group, format="json", wait="10s", lease="1h", values=True)
            return {**group, "receipt": pulled.json()["receipt"]}

        failed = pull()
        self.expect(204, "extendLease", **failed, lease="30m")
        self.expect(204, "releaseLease", **failed, error="no disk")

        def set_aside() -> list[Json]:
            self.expect(200, "pullChanges", **group, format="json", lease="1s")
            found: list[Json] = self.expect(200, "listSetAside", **group, values=True, before=True).json()["changes"]
            return found

        eventually(set_aside)
        self.expect(200, "ackChanges", **failed)
        self.expect(409, "extendLease", **failed)
        self.assertTrue(self.expect(200, "listUndelivered").json()["messages"])
        self.expect(404, "discardSetAside", **group, id="unknown")
        self.expect(200, "resendSetAside", **group)
        self.expect(200, "discardSetAside", **group)
        self.expect(204, "ackChanges", **pull())

    def users(self) -> None:
        user, group, policy = {"user": "alice"}, {"group": "staff"}, {"policy": "read"}
        self.expect(201, "createUser", {"name": "alice"})
        self.expect(409, "createUser", {"name": "alice"})
        self.expect(201, "createGroup", {"name": "staff"})
        for name in ("disableGroup", "enableGroup"):
            self.expect(204, name, **group)
        self.expect(204, "putPolicy", {"Version": "2012-10-17", "Statement": [
            {"Effect": "Allow", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::photos/*"}]}, **policy)
        self.expect(400, "putPolicy", {}, **policy)
        translation = {"policy": '{"Statement": {"Effect": "Deny", "Action": "*", "Resource": "*"}}', "given": "{}"}
        self.expect(204, "putPolicyTranslation", translation, policy="translated")
        self.expect(400, "putPolicyTranslation", {**translation, "policy": "{}"}, policy="translated")
        self.expect(200, "getPolicyTranslation", policy="translated")
        self.expect(201, "createAccessKey", **user)
        key = ("ALICE", "0123456789abcdef")
        self.expect(201, "createAccessKey", {"access_key": key[0], "secret_key": key[1]}, **user)
        self.expect(204, "updateAccessKey", {"name": "first", "expires": "90d"}, access_key=key[0])
        self.expect(200, "listAccessKeys", **user)
        self.expect(400, "createOwnAccessKey")
        self.expect(201, "createUser", {"name": "owner"})
        self.expect(204, "attachUserPolicy", user="owner", policy="admin")
        own = self.expect(201, "createAccessKey", user="owner").json()
        self.expect(201, "createOwnAccessKey", {"expires": "1h"}, (own["access_key"], own["secret_key"]))
        self.expect(204, "deleteUser", user="owner")
        self.expect(200, "checkSecretKey", {"secret_key": key[1]}, access_key=key[0])
        self.expect(403, "getValue", None, key, namespace="things", key="b")
        self.expect(401, "listUsers", None, key)
        links = (("addGroupMember", "removeGroupMember", {**group, **user}),
                 ("attachUserPolicy", "detachUserPolicy", {**user, **policy}),
                 ("attachGroupPolicy", "detachGroupPolicy", {**group, **policy}),
                 ("disableUser", "enableUser", user), ("disableAccessKey", "enableAccessKey", {"access_key": key[0]}))
        for do, _, names in links:
            self.expect(204, do, **names)
        for name in ("listUsers", "listGroups", "listPolicies"):
            self.expect(200, name)
        self.expect(200, "checkAccess", **user, action="s3:GetObject", bucket="photos", key="k")
        self.expect(200, "listUsers", search="a", after="0", limit=1)
        self.expect(200, "listPublicBuckets", prefix="p")
        self.expect(404, "getAccess", bucket="no-such-bucket")
        self.expect(201, "createNamespace", namespace="reached")
        self.expect(200, "getAccess", namespace="reached", limit=10)
        self.expect(409, "deleteGroup", **group)
        self.expect(409, "deletePolicy", **policy)
        for _, undo, names in links:
            self.expect(204, undo, **names)
        self.expect(204, "deleteAccessKey", access_key=key[0])
        for kind, names in (("User", user), ("Group", group), ("Policy", policy)):
            self.expect(200, "get" + kind, **names)
            self.expect(204, "delete" + kind, **names)
            self.expect(404, "get" + kind, **names)

    def tenants(self) -> None:
        self.expect(201, "createTenant", {"name": "acme"})
        self.expect(201, "createUser", {"name": "acme/bob"})
        self.expect(204, "setQuota", tenant="acme", bytes="1", objects="2", requests_per_s="999", bytes_per_s="9999")
        self.expect(404, "setQuota", user="nobody", bytes="none")
        for name in ("listTenants", "getUsage", "listBuckets"):
            self.expect(200, name)
        self.expect(204, "removeQuota", tenant="acme")
        self.expect(409, "deleteTenant", tenant="acme")
        self.expect(204, "deleteUser", user="acme/bob")
        self.expect(204, "deleteTenant", tenant="acme")

    def browsers(self) -> None:
        self.expect(200, "signIn", {"access_key": self.root[0], "secret_key": self.root[1]})
        self.expect(401, "signIn", {"access_key": "unknown", "secret_key": "wrong"})
        for status, name in ((200, "getSession"), (204, "signOut"), (200, "listProviders"), (302, "finishSignIn")):
            self.expect(status, name)
        self.expect(404, "beginSignIn", provider="none")
        self.expect(200, "getConsoleFile", file="index.html")
        self.expect(200, "putObject", b"", bucket="photos", key="a/b c")
        self.expect(200, "getArchive", bucket="photos", prefix="a/", name=["b c"])
        self.expect(404, "getArchive", bucket="photos", as_of="2000-01-01T00:00:00Z")
        self.expect(200, "previewLifecycleRule", bucket="photos", days=1, noncurrent_days=1, tags="a=b")
        for query in ({}, {"bucket": "photos", "prefix": "a/"}, {"bucket": "photos", "key": "a/b c"}):
            self.expect(200, "getRights", None, **query)
        for status, name, body in ((200, "putObject", b"\xff"), (200, "getObject", None), (200, "createLink", None),
                                   (204, "deleteObject", None)):
            self.expect(status, name, body, bucket="photos", key="a/b c")
            self.expect(404, name, body, bucket="nothing", key="k")

    def node(self) -> None:
        for name in ("checkLive", "checkReady", "getMetrics", "getOpenApi", "getStatus", "getMigrations",
                     "getVerification", "getSegments", "verifyAuditLog", "getHealth", "getHealthBundle"):
            self.expect(200, name)
        eventually(lambda: self.api.call("checkCaughtUp", self.root, None, {}).status == 200)
        self.expect(200, "checkCaughtUp")
        eventually(lambda: self.api.call("checkCanStop", self.root, None, {}).status == 200)
        self.expect(200, "getCanStop", node=1)
        self.expect(400, "getCanStop", node=99)
        started = self.expect(202, "startVerification", deep=True, repair=False).json()
        self.assertEqual((started["deep"], started["repair"]), (True, False))
        self.expect(202, "countSegments")
        eventually(lambda: self.api.call("compactSegments", self.root, None, {"waste": 50}).status == 202)
        self.expect(409, "acceptLoss", shard=0)
        self.expect(404, "acceptLoss", shard=999)
        self.expect(409, "getLoss", shard=0)
        self.expect(404, "getLoss", shard=999)
        drive = tempfile.mkdtemp(dir=self.world.directory)
        self.expect(200, "addDrive", path=drive)
        self.expect(409, "addDrive", path=drive + "/nowhere")
        self.assertEqual(self.expect(200, "listDrives", count=True).json()["drives"][1]["path"], drive)
        self.assertEqual(self.expect(200, "getStatus").json()["drives"][0]["state"], "active")
        self.expect(200, "removeDrive", drive=drive, force=False)
        self.expect(404, "removeDrive", drive="/nowhere", force=True)

    def cluster(self) -> None:
        for name in ("getCluster", "getCopies", "getHistory", "listEvents", "listSlowRequests", "getSite",
                     "detachSite"):
            self.expect(200, name)
        for name in ("switchSites", "promoteSite", "verifySite", "listLostChanges"):
            self.expect(409, name)
        self.expect(200, "getNode", node=2)
        self.expect(404, "getNode", node=99)
        self.expect(200, "getShardLog", shard=0, limit=5)
        self.expect(404, "getShardLog", shard=999)
        self.expect(200, "createJoinToken", lifetime=60)
        self.assertFalse(self.expect(200, "setBalancing", off=True, dry_run=False).json()["balance"])
        self.expect(200, "setBalancing", off=False, dry_run=True)
        self.assertFalse(self.expect(200, "getCluster").json()["balance"])
        self.expect(400, "setBalancing", off=True, dry_run=True)
        self.expect(200, "setReplicas", count=3)
        self.expect(200, "resumeNode", node=3)
        self.expect(409, "drainNode", node=3)
        self.expect(409, "removeNode", node=3)
        self.expect(404, "moveReplica", shard=0, to=9, **{"from": 1})
        self.expect(409, "replaceDisks", nodes=[2, 3], accept_loss=False)
        self.expect(409, "getReplacementCost", nodes=[2, 3], accept_loss=False)
        self.expect(409, "setCoding", scheme="8+3")
        self.assertEqual(self.expect(200, "setCoding", scheme="4+2", now=False).json()["survives_nodes"], 1)
        for name in ("getCluster", "getStatus"):
            self.assertEqual(self.expect(200, name).json()["coding"]["scheme"], "4+2")
        self.expect(200, "setCoding", scheme="off", now=True)
        self.expect(200, "getCoding")
        self.expect(409, "setPacking", now=True)
        self.assertTrue(self.expect(200, "setPacking", mode="on", now=True).json()["enabled"])
        self.assertTrue(self.expect(200, "getStatus").json()["packing"]["enabled"])
        self.expect(200, "setPacking", mode="off")
        self.assertFalse(self.expect(200, "getPacking").json()["enabled"])

    def namespaces(self) -> None:
        at = {"namespace": "things"}
        self.expect(200, "createNamespace", **at)
        self.expect(409, "createNamespace", **at, partitions=1)
        self.expect(200, "listNamespaces", prefix="t", after="a", limit=5)
        self.assertEqual(self.expect(200, "getNamespace", **at).json()["partitions"], 4)
        self.expect(409, "deleteNamespace", **at)
        self.expect(200, "deleteKeys", **at, prefix="")
        self.expect(204, "deleteNamespace", **at)
        for name in ("getNamespace", "deleteNamespace"):
            self.expect(404, name, **at)


if __name__ == "__main__":
    unittest.main()
