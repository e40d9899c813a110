"""The console's overview at a primary whose standby is away."""

import sys
import unittest

from support.console import CHROMIUM, WithConsole
from support.sites import two_sites
from support.world import World


class ConsoleSite(WithConsole):
    def test_overview_shows_lag_waiting_bytes_and_room(self) -> None:
        standby = World()
        two_sites.share_keys(self.world.cluster, standby.cluster)
        with standby, two_sites.Sites(self.world.cluster, standby.cluster) as sites:
            sites.follow(standby.cluster).check_returncode()

            def write_while_away(_step: str) -> None:
                sites.link.cut()
                self.s3.put_object(Bucket=self.bucket(), Key="k", Body=bytes(3 << 20))

            self.play("secondSite", write_while_away)


if __name__ == "__main__":
    if CHROMIUM is None:
        print("skipped: there is no Chromium; tools/deps installs it")
        sys.exit(77)
    unittest.main()
