"""Stands in for the pods' network, the cluster's DNS and kube-proxy. Both follow the real EndpointSlices.

Kubernetes refuses loopback addresses in those. So a pod is reported with an address that is reserved for documentation,
and runs at the loopback address that belongs to it. IPv6 has only one of these, and so room for only one pod.
"""

import itertools
from collections.abc import Iterator
from typing import Any

import api


def loopback(pod_ip: str) -> str:
    return "::1" if ":" in pod_ip else f"127.0.2.{pod_ip.rpartition('.')[2]}"


class Network:
    def __init__(self, client: api.Api) -> None:
        self._slices = api.Mirror(client, "/apis/discovery.k8s.io/v1/endpointslices")
        self._numbers = itertools.count(1)

    def close(self) -> None:
        self._slices.close()

    def new_pod_ip(self, ipv6: bool) -> str:
        return f"{'2001:db8::' if ipv6 else '192.0.2.'}{next(self._numbers)}"

    def _ready(self, namespace: str) -> Iterator[tuple[Any, Any]]:
        for each in self._slices.all():
            if each["metadata"]["namespace"] == namespace:
                yield from ((each, endpoint) for endpoint in each["endpoints"] or [] if endpoint["conditions"]["ready"])

    def backends(self, namespace: str, service: str, port: str) -> dict[str, tuple[str, int]]:
        """Where a service sends new connections, by the names of the pods."""
        return {endpoint["targetRef"]["name"]: (loopback(endpoint["addresses"][0]), target["port"])
                for each, endpoint in self._ready(namespace)
                if each["metadata"]["labels"]["kubernetes.io/service-name"] == service
                for target in each["ports"] if target["name"] == port}

    def hosts(self, namespace: str) -> str:
        """The names of headless services and their pods, as /etc/hosts of a pod in the namespace."""
        lines = ["127.0.0.1 localhost\n"]
        for each, endpoint in self._ready(namespace):
            labels = each["metadata"]["labels"]
            if "service.kubernetes.io/headless" in labels:
                address, service = loopback(endpoint["addresses"][0]), labels["kubernetes.io/service-name"]
                lines += [f"{address} {endpoint['hostname']}.{service}\n", f"{address} {service}\n"]
        return "".join(lines)
