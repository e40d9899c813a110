"""A job that provisions MinIO, as Helm charts and Compose files run one, and its quotas and restarts in detail."""

import json
import os
import pty
import subprocess
import unittest

from support.api import Json, eventually
from support.mc import WithMc
from support.minio import MC, ROOT_PASSWORD, ROOT_USER, DrumlinAsMinio, clean_environment, skip_without
from support.tenants import allow, unique

JOB = """
set -eu
mc alias set store "$URL" "$ROOT_USER" "$ROOT_PASSWORD"
mc admin service restart store --wait --json
mc ready store

cat > uploads.json <<END
{"Version": "2012-10-17", "Statement": [
  {"Effect": "Allow", "Action": ["s3:*"], "Resource": ["arn:aws:s3:::uploads/*"]}]}
END
mc admin policy create store uploads uploads.json
for user in app former; do
  mc admin user add store $user a-secret
  mc admin user enable store $user
  mc admin group add store $user-team $user
  mc admin policy attach store uploads --group $user-team
done
mc admin group enable store app-team
mc admin group disable store former-team

mc mb --ignore-existing --with-lock store/uploads
mc version enable store/uploads
mc retention set --default GOVERNANCE 1d store/uploads
echo '{"Rules": [{"ID": "old", "Status": "Enabled", "Expiration": {"Days": 30}}]}' | mc ilm import store/uploads
mc quota set store/uploads --size 1MiB
mc tag set store/uploads owner=app

mc mb --ignore-existing store/site
mc quota clear store/site
mc anonymous set download store/site
mc admin service restart store --json
"""


class Job(unittest.TestCase):
    def test_it_runs_twice_without_a_terminal(self) -> None:
        with DrumlinAsMinio() as server:
            environment = {**clean_environment(), "PATH": os.path.dirname(MC) + os.pathsep + os.environ["PATH"],
                           "HOME": str(server.directory), "URL": server.url, "ROOT_USER": ROOT_USER,
                           "ROOT_PASSWORD": ROOT_PASSWORD}
            for _ in range(2):
                done = subprocess.run(["sh", "-c", JOB], env=environment, cwd=server.directory, text=True, timeout=300,
                                      stdin=subprocess.DEVNULL, capture_output=True, start_new_session=True,
                                      check=False)
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            app, former = server.s3("app", "a-secret"), server.s3("former", "a-secret")
            app.put_object(Bucket="uploads", Key="k", Body=b"fits")
            self.assertEqual(server.s3().head_object(Bucket="uploads", Key="k")["ObjectLockMode"], "GOVERNANCE")
            with self.assertRaisesRegex(app.exceptions.ClientError, "QuotaExceeded"):
                app.put_object(Bucket="uploads", Key="large", Body=bytes(1 << 20))
            with self.assertRaisesRegex(former.exceptions.ClientError, "AccessDenied"):
                former.get_object(Bucket="uploads", Key="k")


class Commands(WithMc):
    NODES = 3

    def quota_of(self, bucket: str) -> dict[str, int]:
        return dict(next(row["quota"] for row in self.expect(200, None, "GET", "/v1/usage")["buckets"]
                         if row["name"] == bucket))

    def test_a_quota_is_the_limit_on_bytes(self) -> None:
        bucket = self.new_bucket(self.s3)
        self.drumlin(None, "admin", "quota", "set", "--bucket", bucket, "--objects", "5")
        self.mc.json("quota", "set", "d/" + bucket, "--size", "1KiB")
        self.assertEqual(self.quota_of(bucket), {"bytes": 1024, "objects": 5})
        put = {"Bucket": bucket, "Key": "k", "Body": bytes(1025)}
        self.assert_error("QuotaExceeded", 403, self.world.s3(2).put_object, **put)
        for limit, shown in ((2000, 2000), (0, 1)):
            self.drumlin(None, "admin", "quota", "set", "--bucket", bucket, "--bytes", str(limit))
            info = self.mc.json("quota", "info", "d/" + bucket)[0]
            self.assertEqual((info["quota"], info["type"]), (shown, "hard"))
        self.mc.json("quota", "clear", "d/" + bucket)
        self.assertEqual(self.quota_of(bucket), {"objects": 5})
        self.world.s3(2).put_object(**put)

    def test_quotas_of_other_clients(self) -> None:
        bucket = self.new_bucket(self.s3)
        # The first is what `mc admin bucket quota --hard` has sent.
        for status, limit, body in ((200, 10, {"quota": 10, "quotatype": "hard"}),
                                    (200, 20, {"quota": 0, "size": 20, "rate": 0, "throttleRules": None}),
                                    (501, 20, {"quota": 30, "quotatype": "fifo"}),
                                    (501, 20, {"size": 30, "rate": 1}),
                                    (501, 20, {"size": 30, "throttleRules": [{}]}),
                                    (400, 20, {"size": 30, "quota": 40}),
                                    (400, 20, {"size": -1}),
                                    (400, 20, {"size": "30"}),
                                    (400, 20, {"size": 2 ** 62 + 1})):
            answer = self.request(self.root, "PUT", "set-bucket-quota?bucket=" + bucket, json.dumps(body).encode())
            self.assertEqual((answer[0], self.quota_of(bucket)), (status, {"bytes": limit}), body)
        self.expect(201, None, "PUT", "/v1/kv/values")
        self.assertEqual(self.request(self.root, "PUT", "set-bucket-quota?bucket=~values", b'{"size": 1}')[0], 400)

    def test_a_tenant_reaches_only_its_own_quotas(self) -> None:
        admin = self.new_user(self.new_tenant() + "/admin", "admin")
        own, foreign, alias = self.new_bucket(self.client(admin)), self.new_bucket(self.s3), self.alias(admin)
        self.mc.json("quota", "set", f"{alias}/{own}", "--size", "1KiB")
        for command in (["set", f"{alias}/{foreign}", "--size", "1KiB"], ["info", f"{alias}/{foreign}"]):
            self.assertIn("AccessDenied", self.mc.run("--json", "quota", *command).stdout)
        self.assertEqual([self.quota_of(own), self.quota_of(foreign)], [{"bytes": 1024}, {}])
        owner = self.new_user(unique("owner"), allow("s3:*"))
        self.assertNotEqual(self.mc.run("quota", "clear", f"{self.alias(owner)}/{foreign}").returncode, 0)

    def restart(self, query: str = "") -> Json:
        """Without mc, which with --json sometimes prints nothing."""
        status, answer = self.request(self.root, "POST", "service?action=restart&type=2" + query)
        self.assertEqual(status, 200)
        return dict(answer)

    def test_a_restart_stops_no_node(self) -> None:
        before = [node.pid() for node in self.world.nodes]
        for flags in ([], ["--wait"], ["--dry-run"]):
            self.admin("service", "restart", "d", *flags)
        self.assertEqual([node.pid() for node in self.world.nodes], before)
        hosts = [{"host": f"127.0.0.1:{node.s3_port}"} for node in self.world.nodes]
        eventually(lambda: self.restart() == {"action": "restart", "dryRun": False, "results": hosts})
        self.assertTrue(self.restart("&dry-run=true")["dryRun"])

    def test_a_restart_in_a_terminal_counts_the_nodes_that_are_down(self) -> None:
        down = self.world.nodes[2]
        down.kill()
        self.addCleanup(self.world.cluster.wait_ready)
        self.addCleanup(down.start)
        eventually(lambda: "err" in self.restart()["results"][2])
        screen, terminal = pty.openpty()
        done = subprocess.run([*self.mc.command, "admin", "service", "restart", "d"], env=self.mc.environment,
                              stdin=terminal, stdout=terminal, stderr=terminal, timeout=60, check=False)
        text = os.read(screen, 1 << 16).decode()
        os.close(screen)
        os.close(terminal)
        self.assertEqual(done.returncode, 0, text)
        self.assertIn("2 online, 1 offline", text)


if __name__ == "__main__":
    skip_without(MC)
    unittest.main()
