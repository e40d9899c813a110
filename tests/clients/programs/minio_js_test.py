"""minio-js, from js/minio.mjs, over HTTP and TLS."""

import unittest

from support.world import World, run_javascript


class MinioJs(unittest.TestCase):
    def test_all_of_it(self):
        for tls in (False, True):
            with self.subTest(tls=tls), World(tls=tls) as world:
                environment = world.environment()
                if tls:
                    environment["NODE_EXTRA_CA_CERTS"] = world.cluster.ca
                run_javascript(self, "minio.mjs", environment)


if __name__ == "__main__":
    unittest.main()
