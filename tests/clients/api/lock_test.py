"""`drumlin kv lock`, and the other commands for keys that programs build on."""

import contextlib
import http.client
import http.server
import itertools
import json
import os
import pty
import signal
import subprocess
import tempfile
import threading
import typing
import unittest
import urllib.request

import websockets.sync.client
from support.api import WithApi, basic, call_api, eventually
from support.world import BINARY, WorldTest

BUSY, LOST = 75, 76
# Prints its pid and that of a child, which does not end at SIGTERM.
STUBBORN = "trap '' TERM; sleep 100 & trap 'echo terminated' TERM; echo $$ $!; wait; wait"


def is_running(pid: int) -> bool:
    try:
        with open(f"/proc/{pid}/stat", encoding="utf-8") as stat:
            return stat.read().rpartition(")")[2].split()[0] != "Z"
    except (FileNotFoundError, ProcessLookupError):
        return False


class LossyProxy(http.server.ThreadingHTTPServer):
    """Passes requests to a node, and drops the first response to each method in `lose`."""

    def __init__(self, node: str, lose: set[str]) -> None:
        super().__init__(("127.0.0.1", 0), LossyHandler)
        self.node = node
        self.lose = lose
        self.methods: list[str] = []


class LossyHandler(http.server.BaseHTTPRequestHandler):
    def forward(self) -> None:
        proxy = typing.cast(LossyProxy, self.server)
        with contextlib.closing(http.client.HTTPConnection(proxy.node, timeout=60)) as node:
            node.request(self.command, self.path, self.rfile.read(int(self.headers.get("Content-Length", 0))),
                         dict(self.headers))
            response = node.getresponse()
            body = response.read()
        proxy.methods.append(self.command)
        if self.command in proxy.lose:
            proxy.lose.remove(self.command)
            return
        self.send_response_only(response.status)
        for name, value in response.getheaders():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_PATCH = do_DELETE = forward


class Commands(WorldTest):
    TLS = False

    def setUp(self) -> None:
        self.name = "n" + os.urandom(4).hex()
        self.where = ["--config", self.world.nodes[0].config]
        self.kv("create")

    def command(self, verb: str, *arguments: str) -> list[str]:
        return [BINARY, "kv", verb, *self.where, self.name, *arguments]

    def kv(self, verb: str, *arguments: str, code: int = 0) -> str:
        """Standard output, or standard error if `code` is not 0."""
        done = subprocess.run(self.command(verb, *arguments), capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stderr if code else done.stdout

    def start(self, command: list[str]) -> typing.Any:
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                   text=True)
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def hold(self, script: str, *options: str) -> typing.Any:
        return self.start(self.command("lock", "l", *options, "--", "sh", "-c", script))

    def hold_stubbornly(self, ttl: str) -> tuple[typing.Any, list[int]]:
        holder = self.hold(STUBBORN, "--ttl", ttl)
        pids = [int(word) for word in holder.stdout.readline().split()]
        self.assertEqual([is_running(pid) for pid in pids], [True, True])
        return holder, pids

    def entries(self) -> list[dict[str, typing.Any]]:
        return [json.loads(line) for line in self.kv("list", "--json").splitlines()]

    def test_the_command_gets_its_arguments_and_gives_the_exit_code(self) -> None:
        words = ["[a,b]", "", "--", "--ttl", "a b"]
        self.assertEqual(self.kv("lock", "l", "--", "printf", "%s\n", *words).splitlines(), words)
        self.kv("lock", "l", "--", "sh", "-c", "exit 7", code=7)
        self.kv("lock", "l", "--", "sh", "-c", "kill -PIPE $$", code=128 + signal.SIGPIPE)
        self.assertIn("cannot run", self.kv("lock", "l", "--", "/no/such/program", code=127))
        self.kv("lock", "l", "--", "/", code=126)
        self.assertEqual(self.entries(), [])
        self.assertIn("-- COMMAND", self.kv("lock", "l", "true", code=2))
        self.assertIn("from 1s", self.kv("lock", "l", "--ttl", "30", "--", "true", code=2))
        self.name = "absent"
        self.assertIn("no namespace", self.kv("lock", "l", "--", "true", code=1))

    def test_a_duration_without_a_unit_gets_a_warning(self) -> None:
        for words, warning in (
                (["put", "k", "v", "--ttl", "3600000"],
                 "--ttl 3600000 has no unit, and means milliseconds; write --ttl 1h"),
                (["get", "k", "--wait", "30"], "--wait 30 has no unit, and means seconds; write --wait 30s"),
                (["lock", "l", "--timeout", "90", "--", "true"],
                 "--timeout 90 has no unit, and means seconds; write --timeout 1m30s"),
                (["put", "k", "v", "--ttl", "1h"], ""), (["get", "k", "--wait", "0"], "")):
            done = subprocess.run(self.command(*words), capture_output=True, text=True, timeout=60, check=False)
            self.assertEqual((done.returncode, done.stderr), (0, warning and f"drumlin: warning: {warning}\n"))

    def test_watch_follows_a_prefix(self) -> None:
        cursor = json.loads(self.kv("list", "--cursor"))["cursor"]
        self.kv("put", "other", "red")
        self.kv("put", "app/color", "blue")
        watcher = self.start(self.command("watch", "app/", "--values", "--after", cursor))
        self.assertRegex(watcher.stdout.readline(), r'written +"app/color" .* = "blue"')

    def test_holders_exclude_each_other_and_tokens_grow(self) -> None:
        log = self.enterContext(tempfile.NamedTemporaryFile("r"))
        script = f"echo $DRUMLIN_LOCK_TOKEN >> {log.name}; sleep 0.1; echo $DRUMLIN_LOCK_TOKEN >> {log.name}"
        for holder in [self.hold(script) for _ in range(6)]:
            self.assertEqual(holder.wait(60), 0)
        tokens = [int(line) for line in log]
        self.assertEqual((tokens, len(set(tokens))), (sorted(tokens), 6))

    def test_others_wait_or_give_up(self) -> None:
        holder = self.hold("echo $DRUMLIN_LOCK_TOKEN; read line")
        self.assertEqual(int(holder.stdout.readline()), self.entries()[0]["created"])
        self.assertIn("holds the lock", self.kv("lock", "l", "--no-wait", "--", "true", code=BUSY))
        self.kv("lock", "l", "--timeout", "300ms", "--", "true", code=BUSY)
        interrupted, patient = self.hold("echo ran"), self.hold("echo ran")
        for waiter in (interrupted, patient):
            self.assertIn("waiting for the lock", waiter.stderr.readline())
        interrupted.terminate()
        self.assertEqual((interrupted.wait(60), interrupted.stdout.read()), (128 + signal.SIGTERM, ""))
        holder.communicate("\n", timeout=60)
        self.assertEqual((patient.wait(60), patient.stdout.read()), (0, "ran\n"))

    def test_signals_reach_the_command(self) -> None:
        holder = self.hold("trap 'echo hangup' HUP; trap 'exit 3' TERM; echo ready; while :; do sleep 0.1; done")
        self.assertEqual(holder.stdout.readline(), "ready\n")
        holder.send_signal(signal.SIGHUP)
        self.assertEqual(holder.stdout.readline(), "hangup\n")
        holder.terminate()
        self.assertEqual((holder.wait(60), self.entries()), (3, []))

    def test_a_lost_lock_stops_the_command(self) -> None:
        holder, pids = self.hold_stubbornly("10s")
        self.kv("delete", "l")
        self.kv("put", "l", "the successor")
        self.assertEqual(holder.communicate(timeout=60)[0], "terminated\n")
        self.assertEqual((holder.returncode, self.kv("get", "l")), (LOST, "the successor"))
        eventually(lambda: not any(map(is_running, pids)))

    def test_the_command_is_stopped_if_renewals_fail(self) -> None:
        holder, pids = self.hold_stubbornly("3s")
        self.world.nodes[0].signal(signal.SIGSTOP)
        try:
            self.assertIn("could not be renewed", holder.stderr.readline())
            eventually(lambda: not any(map(is_running, pids)))
        finally:
            self.world.nodes[0].signal(signal.SIGCONT)
        self.assertEqual(holder.wait(60), LOST)

    def test_the_command_does_not_outlive_a_killed_or_paused_holder(self) -> None:
        holder, pids = self.hold_stubbornly("3s")
        holder.send_signal(signal.SIGSTOP)
        eventually(lambda: not any(map(is_running, pids)))
        holder.send_signal(signal.SIGCONT)
        self.assertEqual(holder.wait(60), LOST)
        holder, pids = self.hold_stubbornly("1h")
        holder.kill()
        eventually(lambda: not any(map(is_running, pids)))

    def test_lost_answers_do_no_harm(self) -> None:
        proxy = self.enterContext(LossyProxy(self.world.nodes[0].api.removeprefix("http://"),
                                             {"PUT", "PATCH", "DELETE"}))
        threading.Thread(target=proxy.serve_forever).start()
        self.addCleanup(proxy.shutdown)
        holder = self.hold("echo $DRUMLIN_LOCK_TOKEN; read line", "--ttl", "8s", "--set",
                           f"ports.api={proxy.server_port}")
        token = int(holder.stdout.readline())
        eventually(lambda: proxy.methods.count("PATCH") >= 2)
        [entry] = self.entries()
        self.assertEqual(entry["created"], token)
        self.assertGreater(entry["version"], token)
        self.assertNotIn("lock", holder.communicate("\n", timeout=60)[1])
        self.assertEqual((holder.returncode, proxy.lose, self.entries()), (0, set(), []))
        self.assertEqual(proxy.methods[:3], ["PUT", "PUT", "GET"], "it recognizes its own lock")

    def test_the_command_can_read_the_terminal(self) -> None:
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        script = '"$@" -- sh -c \'read line; test "$line" = one\' && read line && test "$line" = two'
        shell = subprocess.Popen(["setsid", "--ctty", "--wait", "sh", "-c", script, "sh", *self.command("lock", "l")],
                                 stdin=theirs)
        self.addCleanup(shell.kill)
        os.close(theirs)
        os.write(ours, b"one\ntwo\n")
        self.assertEqual(shell.wait(60), 0)

    def test_counters(self) -> None:
        self.assertEqual([self.kv("add", "n", each) for each in ("2", "-5", "0.5")], ["2\n", "-3\n", "-2.5\n"])
        self.kv("put", "text", "x")
        self.assertIn("no decimal number", self.kv("add", "text", "1", code=1))
        self.kv("add", "n", "1", "--ttl", "100ms")
        self.kv("put", "text", "x", "--ttl", "0.1s")
        eventually(lambda: not self.entries())

    def test_lists_and_deletion_by_prefix(self) -> None:
        for key in ("a", "b/1", "b/2", "c", "d"):
            self.kv("put", key, "v")
        self.assertEqual(self.kv("list", "--delimiter", "/", "--consistent").split(), ["a", "b/", "c", "d"])
        self.assertEqual(self.kv("list", "--descending", "--after", "d", "--before", "a").split(), ["c", "b/2", "b/1"])
        self.assertEqual(self.kv("list", "--limit", "2").split(), ["a", "b/1"])
        cursor = json.loads(self.kv("list", "--cursor").splitlines()[-1])["cursor"]
        self.kv("put", "d", "new")
        watch = self.start([BINARY, "watch", *self.where, self.name, "--kv", "--values", "--after", cursor])
        self.assertRegex(watch.stdout.readline(), '"d" .* = "new"$')
        self.kv("delete", "a", "--prefix", "b/", code=2)
        self.assertEqual(self.kv("delete", "--prefix", "b/"), "2\n")
        self.assertEqual(self.kv("delete", "--prefix", ""), "3\n")
        self.assertEqual(self.entries(), [])

    def test_get_waits(self) -> None:
        self.assertIn("not appeared within 200ms", self.kv("get", "k", "--wait", "200ms", code=1))
        waiter = self.start(self.command("get", "k", "--wait", "1h"))
        self.kv("put", "k", "first")
        self.assertEqual(waiter.communicate(timeout=60)[0], "first")
        known = ["--changed-from", str(self.entries()[0]["version"])]
        waiter = self.start(self.command("get", "k", "--wait", "1h", *known))
        self.assertIn("not changed", self.kv("get", "k", "--wait", "200ms", *known, code=1))
        self.kv("put", "k", "second")
        self.assertEqual(waiter.communicate(timeout=60)[0], "second")

    def test_an_object_takes_a_time_to_live_with_a_unit(self) -> None:
        bucket = self.bucket()
        path = f"/{bucket}/k"
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.world.nodes[0].s3_port)) as s3:
            s3.request("PUT", path, b"", self.world.signed("PUT", path, headers={"x-drumlin-ttl": "200ms"}))
            self.assertEqual(s3.getresponse().status, 200)
        eventually(lambda: self.s3.list_objects_v2(Bucket=bucket)["KeyCount"] == 0)


class Access(WithApi):
    def test_reading_a_key_suffices_to_wait_for_it_and_to_get_its_changes_values(self) -> None:
        self.api(201, "PUT", "/v1/kv/n")

        def allow(*statements: tuple[str, str]) -> None:
            with tempfile.NamedTemporaryFile("w") as file:
                json.dump({"Version": "2012-10-17", "Statement": [
                    {"Effect": "Allow", "Action": action, "Resource": "arn:drumlin:kv:::" + resource}
                    for action, resource in statements]}, file)
                file.flush()
                self.admin("policy", "put", "reader", file.name)

        allow(("kv:GetValue", "n/open/*"))
        self.admin("policy", "attach", "reader", "--user", "bob")
        self.assertEqual(self.api(404, "GET", "/v1/kv/n/open/a", user="bob", wait="50ms")[0]["error"], "NoSuchKey")
        self.api(403, "GET", "/v1/kv/n/secret", user="bob", wait="50ms")
        self.api(403, "GET", "/v1/changes", user="bob", namespace="n")
        allow(("kv:GetValue", "n/open/*"), ("kv:WatchNamespace", "n"))
        cursor = self.api(200, "GET", "/v1/changes", user="bob", namespace="n")[-1]["next"]
        for key in ("open/a", "secret"):
            self.api(204, "PUT", f"/v1/kv/n/{key}", f"of {key}".encode())
        follow = {"user": "bob", "namespace": "n", "after": cursor, "wait": "10s"}
        self.assertEqual(self.api(200, "GET", "/v1/changes", None, values="true", prefix="open/", **follow)[0]["value"],
                         "of open/a")
        self.assertNotIn("value", self.api(200, "GET", "/v1/changes", None, prefix="secret", **follow)[0])
        self.assertIn("kv:GetValue",
                      self.api(403, "GET", "/v1/changes", None, values="true", prefix="secret", **follow)[0]["message"])
        stream = call_api(self.world, "GET", f"/v1/watch?namespace=n&values=true&after={cursor}", key=self.keys["bob"])
        self.assertIn(b"event: end", stream[1])
        self.assertNotIn(b"of secret", stream[1])

    def test_a_stream_has_values_of_any_size(self) -> None:
        self.api(201, "PUT", "/v1/kv/sizes")
        cursor = self.api(200, "GET", "/v1/changes", namespace="sizes")[-1]["next"]
        values = {str(size): "x" * size for size in (0, 5, 300_000, 400_000, 1 << 20)}
        for key, value in values.items():
            self.api(204, "PUT", f"/v1/kv/sizes/{key}", value.encode())
        got: dict[str, str] = {}
        with self.world.open(urllib.request.Request(
                f"{self.world.nodes[0].api}/v1/watch?namespace=sizes&values=true&after={cursor}",
                headers={"Authorization": basic(self.keys["alice"])})) as stream:
            changes = (json.loads(line[6:]) for line in stream if line.startswith(b"data: "))
            for change in itertools.islice(changes, len(values)):
                got[change["key"]] = change["value"]
        self.assertTrue(got == values)
        url = self.world.nodes[0].api.replace("http", "ws", 1) + f"/v1/watch?namespace=sizes&values=true&after={cursor}"
        with websockets.sync.client.connect(url, additional_headers={"Authorization": basic(self.keys["alice"])},
                                            ssl=self.world.cluster.trust() if self.world.cluster.ca else None,
                                            proxy=None, max_size=None) as socket:
            changes = (each for each in map(json.loads, socket) if "key" in each)
            self.assertTrue({each["key"]: each["value"] for each in itertools.islice(changes, len(values))} == values)

    def test_a_stream_says_that_its_key_was_deleted(self) -> None:
        self.api(201, "PUT", "/v1/kv/revoked")
        created = json.loads(call_api(self.world, "POST", "/v1/users/alice/keys", b"")[1])
        key = (created["access_key"], created["secret_key"])
        eventually(lambda: call_api(self.world, "GET", "/v1/kv/revoked", key=key)[0] == 200)
        with self.world.open(urllib.request.Request(f"{self.world.nodes[0].api}/v1/watch?namespace=revoked",
                                                    headers={"Authorization": basic(key)})) as stream:
            call_api(self.world, "DELETE", "/v1/keys/" + key[0])
            self.assertRegex(stream.read(), rb"event: end\ndata: .*Forbidden")


class Limit(WorldTest):
    TLS = False
    SETTINGS = {"limits.max_watchers": "1"}

    def test_waiting_reads_count_as_watchers(self) -> None:
        self.assertEqual(call_api(self.world, "PUT", "/v1/kv/n")[0], 201)
        waiter = threading.Thread(
            target=eventually, args=[lambda: call_api(self.world, "GET", "/v1/kv/n/k?wait=10s")[0] == 200])
        waiter.start()
        eventually(lambda: b"limits.max_watchers" in call_api(self.world, "GET", "/v1/kv/n/k?wait=1ms")[1])
        self.assertEqual(call_api(self.world, "GET", "/v1/kv/n/k")[0], 404)
        self.assertEqual(call_api(self.world, "PUT", "/v1/kv/n/k", b"v")[0], 204)
        waiter.join()


if __name__ == "__main__":
    unittest.main()
