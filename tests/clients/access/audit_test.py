"""The audit log of a real node: its lines, its chain, its webhook, and a file that cannot be written."""

import base64
import hashlib
import hmac
import http.server
import json
import os
import pathlib
import signal
import ssl
import subprocess
import tempfile
import threading
import typing
import unittest
import unittest.mock
import urllib.parse

from support.api import Json, basic, eventually
from support.audit import WithAudit
from support.program import run_drumlin
from support.sessions import send
from support.world import REGION, World, cluster, new_client

WEBHOOK_KEY = b"a key for signatures of messages"


def summary(lines: list[Json]) -> list[tuple[str, ...]]:
    """Sorted, because the order of two requests on different reactors is open."""
    return sorted((each["port"], each["user"], each["action"], each["resource"], each["result"]) for each in lines)


class Lines(WithAudit):
    def test_each_change_and_refusal_has_one_line(self) -> None:
        self.start()
        key = self.new_user("alice")
        alice, stranger = (new_client("s3", endpoint_url=self.node.s3, region_name=REGION, aws_access_key_id=key[0],
                                      aws_secret_access_key=secret) for secret in (key[1], "wrong"))
        self.s3.put_object(Bucket="bucket", Key="a b")
        self.s3.get_object(Bucket="bucket", Key="a b")
        self.s3.copy_object(Bucket="bucket", Key="copy", CopySource="bucket/a b")
        self.s3.delete_objects(Bucket="bucket", Delete={"Objects": [{"Key": "a b"}, {"Key": "copy"}]})
        self.assert_error("NoSuchBucket", 404, self.s3.delete_bucket, Bucket="absent")
        denied = self.assert_error("AccessDenied", 403, alice.get_object, Bucket="bucket", Key="k")
        self.assert_error("SignatureDoesNotMatch", 403, stranger.list_objects_v2, Bucket="bucket")
        sent = {"Authorization": basic(key)}
        self.ask(201, "PUT", "/v1/kv/things", sent)
        written = self.ask(204, "PUT", "/v1/kv/things/k?ttl=60000", sent, b"value")
        self.ask(200, "GET", "/v1/kv/things/k", sent)
        self.ask(200, "POST", "/v1/batch", sent, {"namespace": "things", "operations": [{"key": "b", "value": "1"}]})
        self.ask(200, "PUT", "/v1/s3/of-alice", sent)
        self.ask(401, "GET", "/v1/users", sent)
        self.ask(401, "GET", "/v1/s3/bucket")
        self.ask(200, "GET", "/health/ready")
        lines = self.lines()
        self.assertEqual(summary(lines), sorted([
            ("", "", "audit:Open", "", "success"),
            ("s3", "root", "s3:CreateBucket", "bucket", "success"),
            ("api", "root", "admin:ManageUsers", "/v1/users/alice", "success"),
            ("api", "root", "admin:ManageUsers", "/v1/users/alice/keys", "success"),
            ("s3", "root", "s3:PutObject", "bucket/a b", "success"),
            ("s3", "root", "s3:PutObject", "bucket/copy", "success"),
            ("s3", "root", "s3:DeleteObject", "bucket", "success"),
            ("s3", "root", "s3:DeleteBucket", "absent", "failed"),
            ("s3", "alice", "s3:GetObject", "bucket/k", "denied"),
            ("s3", "", "", "bucket", "denied"),
            ("api", "alice", "kv:CreateNamespace", "/v1/kv/things", "success"),
            ("api", "alice", "kv:PutValue", "/v1/kv/things/k?ttl=60000", "success"),
            ("api", "alice", "kv:Batch", "/v1/batch", "success"),
            ("api", "alice", "s3:CreateBucket", "of-alice", "success"),
            ("api", "alice", "admin:ViewUsers", "/v1/users", "denied"),
            ("api", "", "s3:*", "/v1/s3/bucket", "denied")]))
        by_id = {each["request_id"]: each for each in lines}
        self.assertEqual(len(by_id), len(lines))
        for request_id, status in ((denied["ResponseMetadata"]["RequestId"], 403),
                                   (written.headers["x-amz-request-id"], 204)):
            line = by_id[request_id]
            self.assertEqual((line["key"], line["address"], line["status"]), (key[0], "127.0.0.1", status))
            self.assertRegex(line["time"], r"^\d{4}-\d\d-\d\dT[\d:.]+Z$")
        self.assertEqual({each["user"] for each in lines if each.get("root")}, {"root"})
        self.assertEqual([each["source"] for each in lines if "source" in each], ["bucket/a b"])
        self.assertCountEqual([each["keys"] for each in lines if "keys" in each],
                              [[key[0]], ["a b", "copy"], ["/v1/kv/things/b"]])
        self.assertEqual(self.file.stat().st_mode & 0o777, 0o600)

    def test_reads_on_request_and_never_a_secret(self) -> None:
        self.start({"audit.reads": "true"})
        key = self.new_user("alice")
        self.put("k")
        presigned = self.s3.generate_presigned_url("get_object", {"Bucket": "bucket", "Key": "k"})
        link = self.as_root(200, "POST", "/v1/links?bucket=bucket&key=k").json()["url"]
        for url in (presigned, link):
            self.assertEqual(send("GET", url).status, 200)
        self.post_key(401, (key[1], key[0]))  # typed into the wrong fields
        self.ask(401, "GET", f"/v1/users?password={key[1]}", {"Authorization": basic((key[1], key[0]))})
        session = self.sign_in(key)
        self.ask(200, "GET", "/v1/kv", session)
        self.ask(200, "GET", "/console/")
        lines = self.lines()
        self.assertEqual(summary(lines).count(("s3", "root", "s3:GetObject", "bucket/k", "success")), 2)
        signed_in = [each["resource"] for each in lines if (each["action"], each["status"]) == ("session:SignIn", 200)]
        self.assertEqual([each["key"] for each in lines if each["action"] == "kv:ListNamespaces"], signed_in)
        self.assertNotIn("/console/", [each["resource"] for each in lines])
        signatures = [value for url in (presigned, link) for name, value in urllib.parse.parse_qsl(url)
                      if name.endswith(("Signature", "Token"))]
        self.assertEqual(len(signatures), 3)
        for secret in (key[1], self.root_key()[1], session["Cookie"].partition("=")[2], session["x-drumlin-csrf"],
                       *signatures, *(urllib.parse.quote(each, safe="") for each in signatures)):
            self.assertNotIn(secret, self.file.read_text())

    def test_names_cannot_forge_lines(self) -> None:
        self.start()
        self.put(name := 'x\n\t"\\,"seq":1,"hash":"0"}ü')
        self.assertEqual(send("GET", self.node.s3 + "/bucket/%FF%00" + "%22" * 2000).status // 100, 4)
        self.assertIn("bucket/" + name, [each["resource"] for each in self.lines()])
        # As docs/formats/audit.md describes it.
        previous = b"0" * 64
        for number, line in enumerate(self.file.read_bytes().splitlines(), 1):
            previous = hashlib.sha256(previous + line[:line.rindex(b',"hash":')]).hexdigest().encode()
            self.assertEqual((json.loads(line)["seq"], json.loads(line)["hash"]), (number, previous.decode()))
        self.assert_intact()


class Chain(WithAudit):
    def test_verify_finds_a_removed_or_altered_line(self) -> None:
        self.start()
        for key in "abc":
            self.put(key)
        self.settle()
        self.assert_intact()
        self.assert_intact(self.file)
        lines = self.file.read_bytes().splitlines(keepends=True)
        altered = lines[2].replace(b'"root"', b'"toor"')
        for changed, why in (([*lines[:2], altered, *lines[3:]], "line 3: the hash of seq 3 is wrong"),
                             (lines[:2] + lines[3:], "line 3: seq 4 follows 2"),
                             ([*lines[:2], lines[3], lines[2], *lines[4:]], "line 3: seq 4 follows 2"),
                             (lines[1:], "line 1: the lines before it were removed"),
                             ([], "no lines")):
            self.file.write_bytes(b"".join(changed))
            self.assert_broken(why)
            self.assert_broken(why, self.file)
        # Only the node knows where the chain ends.
        self.file.write_bytes(b"".join(lines[:-1]))
        self.assert_broken("its last lines were removed")
        hashed = lines[-1][:lines[-1].rindex(b',"hash":')].replace(b'"root"', b'"toor"')
        rehashed = hashlib.sha256(json.loads(lines[-2])["hash"].encode() + hashed).hexdigest()
        self.file.write_bytes(b"".join(lines[:-1]) + hashed + f',"hash":"{rehashed}"}}\n'.encode())
        self.assert_broken("rewritten")

    def test_the_chain_continues_after_a_stop_and_a_crash(self) -> None:
        self.start()
        self.put("before the stop")
        self.restart(signal.SIGTERM)
        self.settle()
        self.restart(signal.SIGKILL, lambda: self.file.write_bytes(self.file.read_bytes() + b'{"time":"20'))
        lines = self.lines()
        self.assertIn("bucket/before the stop", [each["resource"] for each in lines])
        self.assertEqual(sum(each["action"] == "audit:Open" for each in lines), 3)
        self.assert_intact()
        shortened = b"".join(self.file.read_bytes().splitlines(keepends=True)[:-1])
        self.restart(signal.SIGTERM, lambda: self.file.write_bytes(shortened))
        self.assert_broken("lines were removed")

    def test_rotated_files_form_one_chain(self) -> None:
        self.start()
        old = [self.file.with_suffix(f".{number}") for number in range(2)]
        for each in old:
            self.settle()
            self.file.rename(each)
        self.settle()
        self.settle()  # a second write, so the first has been synced
        self.restart(signal.SIGKILL)
        self.assert_intact()
        self.assert_intact(*old, self.file)
        self.assert_intact(old[1])
        self.assert_broken("lines were removed", old[0], self.file)

    def test_a_node_starts_if_a_power_cut_has_garbled_the_file_after_a_rotation(self) -> None:
        self.start()
        self.settle()
        head = pathlib.Path(self.node.data, "audit.head")

        def expects_a_new_file() -> bool:
            first, last = head.read_text().split()[:2]
            return int(first) > int(last)

        self.file.rename(self.file.with_suffix(".1"))
        self.file.touch()
        eventually(expects_a_new_file)
        self.node.kill()
        other = self.directory / "other.json"
        other.write_text("of another program")
        refused = run_drumlin("server", "--set", f"audit.file={other}", node=self.node)
        self.assertIn("is no audit log", refused.stderr)
        self.assertEqual(other.read_text(), "of another program")

        self.file.write_text("what was on the disk before")
        self.node.start()
        self.world.cluster.wait_ready()
        self.settle()
        self.assertEqual(self.file.read_text().splitlines()[0], "what was on the disk before")


class Failures(WithAudit):
    def break_file(self) -> None:
        self.settle()
        self.file.parent.rename(self.directory / "away")
        self.put("first")
        eventually(lambda: self.metric("failing") == 1)

    def mend_file(self) -> list[tuple[str, int]]:
        (self.directory / "away").rename(self.file.parent)
        eventually(lambda: self.metric("failing") == 0)
        lines = self.lines()
        self.assert_intact()
        self.assertEqual(self.metric("dropped_total"), 0)
        return [(each["resource"], each["status"]) for each in lines]

    def test_the_metric_shows_a_write_that_hangs(self) -> None:
        self.start()
        source = pathlib.Path(__file__).resolve().parent.with_name("faults.c")
        library, frozen = self.directory / "faults.so", self.directory / "frozen"
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, source], check=True)
        with unittest.mock.patch.dict(os.environ, LD_PRELOAD=str(library), FAULTS=str(self.directory)):
            self.restart(signal.SIGTERM)
        frozen.write_text(str(self.file))
        self.addCleanup(frozen.unlink, missing_ok=True)
        for _ in range(600):  # each line has 20 kB of escapes
            self.ask(401, "GET", "/v1/kv/things/" + "%01" * 3400)
        self.assert_error("ServiceUnavailable", 503, self.put, "refused")
        self.assertEqual(self.metric("failing"), 1)
        frozen.unlink()
        eventually(lambda: self.metric("failing") == 0)

    def test_changes_are_refused_until_the_file_can_be_written(self) -> None:
        self.start()
        self.break_file()
        self.assertIn("audit log", self.assert_error("ServiceUnavailable", 503, self.put, "second")["Error"]["Message"])
        self.as_root(503, "PUT", "/v1/kv/things")
        self.as_root(503, "PUT", "/v1/s3/bucket/second", b"")
        access_key, secret_key = self.root_key()
        sts = new_client("sts", endpoint_url=self.node.s3, region_name=REGION, aws_access_key_id=access_key,
                         aws_secret_access_key=secret_key)
        by_get = send("GET", sts.generate_presigned_url("get_session_token", HttpMethod="GET"), None, None, None)
        self.assertIn(b"audit log", by_get.body)
        self.assertEqual([each["Key"] for each in self.s3.list_objects_v2(Bucket="bucket")["Contents"]],
                         ["first", "mark-1"])
        self.ask(204, "DELETE", "/v1/session", self.sign_in(self.root_key()))
        self.assertIn("the audit file cannot be written", self.node.log_tail(1000))
        self.assertLessEqual({("bucket/first", 200), ("bucket/second", 503)}, set(self.mend_file()))

    def test_changes_go_on_if_the_log_is_not_required(self) -> None:
        self.start({"audit.required": "false"})
        self.break_file()
        self.put("second")
        self.assertIn(("bucket/second", 200), self.mend_file())

    def test_lines_beyond_the_queue_are_counted(self) -> None:
        self.start()
        self.break_file()
        sent = 1000  # each line has 20 kB of escapes
        for _ in range(sent):
            self.ask(401, "GET", "/v1/kv/things/" + "%01" * 3400)
        (self.directory / "away").rename(self.file.parent)
        eventually(lambda: b"audit:Drop" in self.file.read_bytes() and self.metric("failing") == 0)
        lines, dropped = self.lines(), int(self.metric("dropped_total"))
        self.assertEqual([each["resource"] for each in lines if each["action"] == "audit:Drop"],
                         [f"{dropped} requests"])
        self.assertEqual(sum(each["status"] == 401 for each in lines), sent - dropped)
        self.assert_intact()

    def test_a_node_does_not_start_with_a_wrong_file(self) -> None:
        other = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "other.json"
        other.write_text('{"of": "another program"}')
        for path, why in ((str(other), "is no audit log"), (str(other.parent / "absent" / "a.log"), "absent/a.log"),
                          ("../audit.log", "must be an absolute path")):
            with self.assertRaises(cluster.ClusterError) as caught, World(settings={"audit.file": path}):
                pass
            self.assertIn(why, str(caught.exception))
        self.assertEqual(other.read_text(), '{"of": "another program"}')


class Webhook(WithAudit):
    def start_with_receiver(self, settings: dict[str, str]) -> None:
        self.posts: list[tuple[int, Json, bytes]] = []
        self.status = 200
        test = self

        class Receiver(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_POST(self) -> None:
                status = test.status
                test.posts.append((status, dict(self.headers), self.rfile.read(int(self.headers["Content-Length"]))))
                self.send_response(status)
                self.send_header("Content-Length", "0")
                self.end_headers()

            def log_message(self, *unused: typing.Any) -> None:
                pass

        directory = self.enterContext(tempfile.TemporaryDirectory())
        certificate, key = os.path.join(directory, "certificate"), os.path.join(directory, "key")
        cluster.make_certificate(certificate, key)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver))
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        secret = base64.b64encode(WEBHOOK_KEY).decode()
        self.start({"audit.webhook": f"https://127.0.0.1:{server.server_port}/in secret=whsec_{secret} token=sesame",
                    "notifications.ca_file": certificate, **settings})

    def received(self, key: str) -> list[Json]:
        """All accepted lines, once that of this key is among them."""
        def accepted() -> list[Json]:
            return [line for status, _, body in list(self.posts) if status == 200 for line in json.loads(body)]

        eventually(lambda: any(each["resource"] == f"bucket/{key}" for each in accepted()))
        return accepted()

    def test_it_gets_the_lines_of_the_file_despite_an_outage(self) -> None:
        self.start_with_receiver({})
        self.status = 503
        for number in range(20):
            self.put(str(number))
        eventually(lambda: any(status == 503 for status, _, _ in list(self.posts)))
        self.status = 200
        self.settle()
        self.assertEqual(self.received("mark-1"), [json.loads(each) for each in self.file.read_bytes().splitlines()])
        bodies: dict[str, bytes] = {}
        for _, headers, body in self.posts:
            self.assertEqual(bodies.setdefault(headers["webhook-id"], body), body)
            signed = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + body
            signature = "v1," + base64.b64encode(hmac.digest(WEBHOOK_KEY, signed, "sha256")).decode()
            self.assertEqual((headers["webhook-signature"], headers["Authorization"]), (signature, "Bearer sesame"))

    def test_it_needs_no_file(self) -> None:
        self.start_with_receiver({"audit.file": ""})
        self.put("before")
        self.received("before")
        self.restart(signal.SIGTERM)
        self.put("after")
        self.assertEqual([each["seq"] for each in self.received("after")], [1, 2, 3, 4, 5])
        self.assertIn("no audit.file", self.verify()[1])


if __name__ == "__main__":
    unittest.main()
