"""What receivers and destinations get across a change of sites, a start from an old directory, and late requests."""

import http.client
import http.server
import shutil
import socketserver
import threading
import typing
import unittest
import urllib.parse

from support.api import Json, at_newest_level, eventually
from support.remotes import keys_in, read, versioned_bucket, wait_for
from support.site_forks import REPLICATION, WithForks, erase_all
from support.webhooks import Receiver
from support.world import World


class WithServer(WithForks):
    def serve(self, handler: type[http.server.BaseHTTPRequestHandler]) -> str:
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}"


class SmallBroker(socketserver.StreamRequestHandler):
    """A NATS server that takes no message, because each is too large for it."""

    def handle(self) -> None:
        self.wfile.write(b'INFO {"headers":true,"max_payload":100}\r\n')
        for line in self.rfile:
            if line.startswith(b"PING"):
                self.wfile.write(b"PONG\r\n")


class Resending(WithServer):
    def set_aside(self, receiver: str) -> None:
        s3 = self.first.s3()
        s3.create_bucket(Bucket="data")
        s3.put_bucket_notification_configuration(Bucket="data", NotificationConfiguration={
            "QueueConfigurations": [{"QueueArn": f"arn:aws:sqs:::{receiver}", "Events": ["s3:ObjectCreated:*"]}]})
        s3.put_object(Bucket="data", Key="refused")
        wait_for("the message is set aside", lambda: self.api(self.first, 200, "GET", "/v1/undelivered")["messages"])
        self.follow(self.second)
        self.catch_up(self.second)

    def test_a_standby_resends_nothing(self) -> None:
        self.addCleanup(Receiver.statuses.clear)
        Receiver.statuses["refused", 0] = 400
        self.start(settings={"notifications.webhooks": f"a {self.serve(Receiver)}", "notifications.attempts": "1"})
        self.set_aside("a")
        Receiver.statuses.clear()
        Receiver.posts.clear()
        self.api(self.second, 403, "POST", "/v1/undelivered")
        self.assertEqual(len(Receiver.posts), 0)

    def test_a_fork_resends_nothing_to_a_paused_remote(self) -> None:
        broker = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", 0), SmallBroker))
        broker.daemon_threads = True
        threading.Thread(target=broker.serve_forever, daemon=True).start()
        self.addCleanup(broker.shutdown)
        self.start(settings={"notifications.attempts": "1"})
        eventually(lambda: at_newest_level(self.first))
        self.admin(self.first, "remote", "add", "events", f"nats://127.0.0.1:{broker.server_address[1]}",
                   "--subject", "s", "--plain")
        self.set_aside("events")
        self.site(self.second, "detach")
        self.assertIn("paused", self.succeeded(self.drumlin(self.second, "admin", "remote", "list")))
        message, = self.api(self.second, 200, "POST", "/v1/undelivered")["messages"]
        self.assertIn("the remote is paused", message["error"])


class Events(WithServer):
    def start_with_webhook(self, *events: str) -> None:
        Receiver.posts.clear()
        self.addCleanup(Receiver.statuses.clear)
        self.start(settings={"notifications.webhooks": f"a {self.serve(Receiver)}", "notifications.retry_ms": "50"})
        self.first.s3().create_bucket(Bucket="data")
        self.first.s3().put_bucket_notification_configuration(Bucket="data", NotificationConfiguration={
            "QueueConfigurations": [{"QueueArn": "arn:aws:sqs:::a", "Events": list(events)}]})

    def await_post(self, key: str, size: int, status: int = 200) -> Json:
        def found() -> list[Json]:
            return [each for each in Receiver.posts if (each["what"], each["status"]) == ((key, size), status)]

        wait_for(f"the message of {key} gets {status}", found, 30)
        return found()[0]

    def test_waiting_messages_are_the_same_after_a_switch(self) -> None:
        self.start_with_webhook("s3:ObjectCreated:Copy")
        s3 = self.first.s3()
        s3.put_object(Bucket="data", Key="source")
        refused = {}
        for key in ("before the first copy", "after it"):
            Receiver.statuses[key, 0] = 503
            s3.copy_object(Bucket="data", Key=key, CopySource="data/source")
            s3.delete_object(Bucket="data", Key=key)
            refused[key] = self.await_post(key, 0, 503)
            self.follow(self.second)
        self.site(self.second, "switch")
        self.first.nodes[0].kill()
        Receiver.statuses.clear()
        for key, before in refused.items():
            after = self.await_post(key, 0)
            self.assertEqual(after["record"], before["record"])
            self.assertEqual(after["headers"]["webhook-id"], before["headers"]["webhook-id"])

    def test_a_start_from_an_old_directory_repeats_no_id(self) -> None:
        self.start_with_webhook("s3:ObjectCreated:*")
        data, posts = self.first.nodes[0].data, []
        self.first.cluster.stop()
        shutil.copytree(data, data + ".old")
        for size in (1, 2):
            shutil.rmtree(data)
            shutil.copytree(data + ".old", data)
            self.first.cluster.start()
            self.first.s3().put_object(Bucket="data", Key="k", Body=bytes(size))
            posts.append(self.await_post("k", size))
            self.first.cluster.stop()
        self.assertNotEqual(*(each["headers"]["webhook-id"] for each in posts))
        self.assertLess(*(each["record"]["s3"]["object"]["sequencer"] for each in posts))


class Proxy(http.server.BaseHTTPRequestHandler):
    """Answers the first PUT of b"old" with 504, and passes it on when `release` is set."""

    target: typing.ClassVar[str] = ""
    held: typing.ClassVar[str] = ""  # its request id
    release = threading.Event()

    def forward(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", "0")))
        if self.headers["x-drumlin-request-id"] == Proxy.held:
            self.send_error(504)  # after a repetition, a Drumlin would drop the late one
            return
        is_late = body == b"old" and not Proxy.held
        if is_late:
            Proxy.held = self.headers["x-drumlin-request-id"]
            self.send_error(504)
            self.release.wait(60)
        connection = http.client.HTTPConnection(self.target, timeout=30)
        connection.request(self.command, self.path, body, dict(self.headers))
        answer = connection.getresponse()
        if not is_late:
            self.send_response_only(answer.status)
            for name, value in answer.getheaders():
                if name.lower() != "connection":
                    self.send_header(name, value)
            self.end_headers()
            self.wfile.write(answer.read())
        connection.close()

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = forward  # noqa: N815

    def log_message(self, *unused: typing.Any) -> None:
        pass


class Destinations(WithServer):
    def await_keys(self, far: World, *keys: str) -> None:
        wait_for(f"the destination shows {keys}", lambda: keys_in(far.s3(), "copies") == list(keys), 60)

    def test_a_large_object_is_copied_once_during_an_upgrade(self) -> None:
        self.start(settings={"cluster.features": "23"})
        versioned_bucket(self.first.s3(), "source")
        versioned_bucket(self.second.s3(), "copies")
        self.replicate_to(self.second)
        self.first.s3().put_object(Bucket="source", Key="k", Body=bytes(6 << 20))
        self.await_copies(self.first)
        self.assertEqual(len(self.second.s3().list_object_versions(Bucket="copies")["Versions"]), 1)

    def test_a_late_request_does_not_stay_on_top(self) -> None:
        self.start(settings={"lifecycle.day_ms": "2000"})
        ours, theirs, keys = self.first.s3(), self.second.s3(), self.second.cluster.keys
        versioned_bucket(ours, "source")
        versioned_bucket(theirs, "copies")
        Proxy.target = urllib.parse.urlsplit(self.second.nodes[0].s3).netloc
        self.admin(self.first, "remote", "add", "far", f"{self.serve(Proxy)}/copies",
                   f"--access-key={keys['access_key']}", f"--secret-key={keys['secret_key']}")
        self.api(self.first, 200, "PUT", "/v1/s3/source?replication", REPLICATION.encode())
        self.await_copies(self.first)
        for body in (b"old", b"new"):
            ours.put_object(Bucket="source", Key="k", Body=body)
        others = [f"other-{number}" for number in range(40)]  # some share its partition
        for key in others:
            ours.put_object(Bucket="source", Key=key, Body=b"ours")
        self.await_copies(self.first)
        self.first.nodes[0].kill()
        for key in others:
            theirs.put_object(Bucket="copies", Key=key, Body=b"mine")
        Proxy.release.set()
        wait_for("the late request has arrived", lambda: read(theirs, "copies", "k") == b"old", 10)
        self.first.cluster.start()
        wait_for("the current version is on top", lambda: read(theirs, "copies", "k") == b"new", 60)
        self.assertEqual({read(theirs, "copies", key) for key in others}, {b"mine"})

    def test_a_fail_back_undoes_what_only_the_former_primary_has_sent(self) -> None:
        far = self.start_with_destination()
        former, theirs = self.first.s3(), far.s3()
        for body in (b"1", b"2"):
            former.put_object(Bucket="source", Key="kept", Body=body)
        self.await_copies(self.first)
        self.follow(self.second)
        self.sites.link.cut()
        erase_all(former, "source")
        for key in ("lost", "of another writer"):
            former.put_object(Bucket="source", Key=key, Body=b"lost")
        self.await_keys(far, "lost", "of another writer")
        theirs.put_object(Bucket="copies", Key="of another writer", Body=b"mine")
        self.site(self.second, "promote")
        self.sites.link.mend()
        self.await_role(self.first, "fenced")
        self.follow(self.first, "--discard-lost")
        self.await_copies(self.second)
        self.assertEqual(keys_in(theirs, "copies"), ["kept", "of another writer"])
        copies = theirs.list_object_versions(Bucket="copies", Prefix="kept")["Versions"]
        self.assertEqual([read(theirs, "copies", "kept", VersionId=each["VersionId"]) for each in copies[:2]],
                         [b"2", b"1"])


if __name__ == "__main__":
    unittest.main()
