"""The console with remotes that are down, and with rules that name them."""

import json
import socket
import sys
import unittest

from support.api import call_api, eventually
from support.console import CHROMIUM, WithConsole

MOVES = {"Transitions": [{"Days": 30, "StorageClass": "COLD"}],
         "NoncurrentVersionTransitions": [{"NoncurrentDays": 2, "NewerNoncurrentVersions": 3, "StorageClass": "COLD"}]}
ONLY_MOVES = {"ID": "only-moves", "Status": "Enabled", "Filter": {"Prefix": "a/"}, **MOVES}
BOTH = {"ID": "both", "Status": "Enabled", "Filter": {"Prefix": "b/"}, "Expiration": {"Days": 90}, **MOVES}


class ConsoleRemotes(WithConsole):
    def api(self, method: str, target: str, **body: object) -> bytes:
        status, answer = call_api(self.world, method, target, json.dumps(body).encode() if body else None)
        self.assertEqual(status, 200, answer)
        return answer

    def test_remotes_are_shown_and_transitions_are_kept(self) -> None:
        closed = self.enterContext(socket.socket())
        closed.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{closed.getsockname()[1]}"
        bucket = self.bucket()

        def add_remotes(_step: str) -> None:
            for name, kind in (("offsite", "bucket"), ("COLD", "tier")):
                self.api("PUT", f"/v1/remotes/{name}?no-check", kind=kind, urls=[f"http://{address}"], bucket=kind,
                         user="user", secret="secret")
            self.api("PUT", "/v1/remotes/stream?no-check", kind="nats", urls=[f"nats://{address}"], topic="s3")
            self.api("POST", "/v1/remotes/stream/pause")
            self.s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
            self.s3.put_bucket_lifecycle_configuration(Bucket=bucket,
                                                       LifecycleConfiguration={"Rules": [ONLY_MOVES, BOTH]})
            self.s3.put_bucket_replication(Bucket=bucket, ReplicationConfiguration={"Role": "", "Rules": [
                {"Status": "Enabled", "Prefix": "", "Destination": {"Bucket": "arn:aws:s3:::offsite"}}]})
            self.s3.put_object(Bucket=bucket, Key="k", Body=b"waits")
            eventually(lambda: json.loads(self.api("GET", "/v1/remotes/offsite"))["state"] == "failing")

        self.play("remotes", add_remotes, bucket=bucket)
        self.assertEqual(self.s3.get_bucket_lifecycle_configuration(Bucket=bucket)["Rules"],
                         [{**ONLY_MOVES, "Filter": {"Prefix": "old/"}},
                          {**BOTH, "NoncurrentVersionExpiration": {"NoncurrentDays": 7}}])
        events = self.s3.get_bucket_notification_configuration(Bucket=bucket)["QueueConfigurations"]
        self.assertEqual([each["QueueArn"] for each in events], ["arn:aws:sqs:::stream"])


if __name__ == "__main__":
    if CHROMIUM is None:
        print("skipped: there is no Chromium; tools/deps installs it")
        sys.exit(77)
    unittest.main()
