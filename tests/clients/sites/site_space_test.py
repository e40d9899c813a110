"""A new standby whose disk is smaller than what its primary has in a tier."""

from support.remotes import MIB, read
from support.site_forks import TIERS, WithTier, content
from support.sites import two_sites
from support.small_disks import main, mount
from support.world import World


class SmallStandby(WithTier):
    def test_it_moves_bodies_to_the_tier_during_its_first_copy(self) -> None:
        settings = {**TIERS, "cluster.shards": "2"}
        self.start_with_tier(settings)
        keys = [str(number) for number in range(100)]
        for key in keys:
            self.first.s3().put_object(Bucket="data", Key=key, Body=content(key, 4 * MIB))
        self.move_to("OLD")
        self.await_stored(self.first, "OLD", len(keys))
        small = World(1, settings, False)
        mount(small.nodes[0].data, 200)
        two_sites.share_keys(self.first.cluster, small.cluster)
        self.enterContext(small)
        self.sites = self.enterContext(two_sites.Sites(self.first.cluster, small.cluster, 0.002))
        self.follow(small)
        self.first.nodes[0].kill()
        self.site(small, "promote")
        for key in keys:
            self.assertTrue(read(small.s3(), "data", key) == content(key, 4 * MIB))


if __name__ == "__main__":
    main()
