#!/usr/bin/env python3
"""The chart in a cluster whose pods have only IPv6 addresses."""

import socket

import kubelet
import sandbox
from chart_case import SMALL, ChartCase


class Ipv6(ChartCase):
    def test_a_pod_with_only_ipv6_serves(self) -> None:
        try:
            socket.create_server(("::1", 0), family=socket.AF_INET6).close()
        except OSError:
            self.skipTest("this machine has no IPv6")
        self.kubelet.add_machine("machine", {kubelet.IPV6_LABEL: "true"})
        self.install({"founders": 1, "replicas": 1, "ipv6": True, "settings": SMALL})
        self.wait_for_rollout()
        self.assertEqual(self.service().backends(), {"photos-0": ("::1", 9000)})
        s3 = self.root_client()
        s3.call("PUT", "/photos")
        self.start_clients(s3, "photos")
        self.stop_clients()


if __name__ == "__main__":
    sandbox.main()
