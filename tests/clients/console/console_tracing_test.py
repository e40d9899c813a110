"""Slow requests in the console. The browser's steps are in js/console/slow_requests.mjs."""

import sys
import unittest

from support.console import CHROMIUM, WithConsole


class SlowRequests(WithConsole):
    NODES = 3
    MORE_SETTINGS = {"tracing.slow_ms": "0"}

    def test_the_steps_of_a_request(self) -> None:
        self.s3.create_bucket(Bucket="traced")
        self.s3.put_object(Bucket="traced", Key="large", Body=bytes(3 << 20))
        self.play("slowRequest", path="/traced/large")


if __name__ == "__main__":
    if CHROMIUM is None:
        print("skipped: there is no Chromium; tools/deps installs it")
        sys.exit(77)
    unittest.main()
