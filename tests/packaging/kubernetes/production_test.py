#!/usr/bin/env python3
"""The chart with the values of a production cluster, under Kubernetes' own controllers."""

import base64
import dataclasses
import json
import os
import ssl
import subprocess
from typing import Any

import api
import sandbox
import traffic
from chart_case import CONFIG, NAMESPACE, RELEASE, SERVICE_NAME, SMALL, ChartCase

APP_KEY = ("photo-app", "the secret of this test")
SETUP = f"""
[buckets.photos]
[policies.photos]
document_file = "photos.json"
[users.app]
policies = ["photos"]
keys = [{{ access_key = "{APP_KEY[0]}", secret_key_file = "app.secret" }}]
"""
POLICY = {"Version": "2012-10-17",
          "Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "arn:aws:s3:::photos/*"}]}
TAINT = {"key": "example.com/storage", "value": "only", "effect": "NoSchedule"}
VALUES = {
    "tls": {"secretName": "certificate"},
    "keyFiles": {"encryption.key_file": {"secretName": "ring", "key": "keys"}},
    "setup": {"toml": SETUP, "files": {"photos.json": json.dumps(POLICY)}, "secretName": "users"},
    "drives": {"count": 2, "size": "1Ti"},
    "extraVolumes": [{"name": "audit", "emptyDir": {}}],
    "extraVolumeMounts": [{"name": "audit", "mountPath": "/mnt/audit"}],
    "serviceAccount": {"create": True},
    "nodeSelector": {"example.com/disks": "many"},
    "tolerations": [TAINT],
    "zones": True,
    "ingress": {"enabled": True, "hosts": ["s3.example.com", "*.s3.example.com"], "apiHost": "console.example.com",
                "tlsSecretName": "public"},
    "serviceMonitor": {"enabled": True},
    "networkPolicy": {"enabled": True},
    "settings": {**SMALL, "encryption.by_default": True, "audit.file": "/mnt/audit/audit.log",
                 "server.domains": ["s3.example.com", "s3.example.org"]},
}
# Only so that the API server stores monitors. The Prometheus Operator's own definition also checks their fields.
MONITORS = {
    "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
    "metadata": {"name": "servicemonitors.monitoring.coreos.com"},
    "spec": {"group": "monitoring.coreos.com", "scope": "Namespaced",
             "names": {"kind": "ServiceMonitor", "plural": "servicemonitors"},
             "versions": [{"name": "v1", "served": True, "storage": True, "schema": {
                 "openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]},
}


class Issuer:
    def __init__(self) -> None:
        self._directory = sandbox.new_directory("issuer")
        self.pem = self._make("ca", "-subj", "/CN=issuer", "-addext", "keyUsage=critical,keyCertSign")[0]
        self.trust = ssl.create_default_context(cadata=self.pem)

    def _make(self, name: str, *flags: str) -> list[str]:
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc",
                        "-out", f"{name}.crt", "-keyout", f"{name}.key", *flags],
                       cwd=self._directory, check=True, capture_output=True)
        return [(self._directory / f"{name}.{end}").read_text(encoding="ascii") for end in ("crt", "key")]

    def issue(self) -> dict[str, str]:
        names = f"subjectAltName=DNS:{SERVICE_NAME},DNS:*.s3.example.org"
        certificate, key = self._make("tls", "-subj", "/CN=drumlin", "-CA", "ca.crt", "-CAkey", "ca.key", "-addext",
                                      "basicConstraints=CA:FALSE", "-addext", names)
        return {"tls.crt": certificate, "tls.key": key, "ca.crt": self.pem}


class Production(ChartCase):
    """One story, because each step takes long and needs the cluster of the one before."""

    def test_a_cluster_with_tls_serves_through_all_changes(self) -> None:
        self.issuer = Issuer()
        self.s3 = traffic.S3(self.service(self.issuer.trust), *APP_KEY)
        for step in (self.installation, self.check_values, self.check_monitor, self.scale_up, self.renewal,
                     self.rollout, self.evictions, self.scale_down):
            self.say(step.__name__)
            step()
        self.stop_clients()

    def installation(self) -> None:
        for number in range(6):
            self.kubelet.add_machine(f"disks-{number}", {"example.com/disks": "many",
                                                         "topology.kubernetes.io/zone": f"zone-{number % 3}"}, (TAINT,))
        self.kubelet.add_machine("other", {"topology.kubernetes.io/zone": "zone-0"})
        self.kubectl("apply", "--filename=-", text=json.dumps(MONITORS))
        self.put_secret("certificate", self.issuer.issue())
        self.put_secret("users", {"app.secret": APP_KEY[1]})
        ring = f"first {base64.b64encode(os.urandom(32)).decode()}\n"
        self.put_secret("ring", {"misnamed": ring})
        self.kubectl("wait", "--for=condition=Established", "--filename=-", f"--timeout={sandbox.TIMEOUT_S}s",
                     text=json.dumps(MONITORS))
        with self.assertRaisesRegex(ValueError, "keyFiles needs the entry keys in the secret ring"):
            self.install(VALUES)
        self.put_secret("ring", {"keys": ring})
        self.install(VALUES)
        self.wait_for_rollout()
        self.start_clients(self.s3, "photos")

    def check_values(self) -> None:
        for name, each in self.pods().items():
            self.assertRegex(each.manifest["spec"]["nodeName"], "^disks-")
            self.assertEqual(each.manifest["spec"]["serviceAccountName"], RELEASE, name)
        self.admin("balance")
        self.wait("each node has its zone",
                  lambda: {node["zone"] for node in self.nodes().values()} == {"zone-0", "zone-1", "zone-2"})
        self.assertIn(APP_KEY[0], "".join((each.mounts["/mnt/audit"] / "audit.log").read_text(encoding="utf-8")
                                          for each in self.pods().values()))
        drives = [self.pod(0).mounts[f"/drives/{number}"] for number in (1, 2)]
        self.wait("a large body is on a data drive", lambda: any(
            file.stat().st_size >= traffic.LARGE_BYTES for drive in drives for file in drive.rglob("*")))

        self.s3.call("PUT", "/photos/named", b"by its host")
        by_host = traffic.S3(dataclasses.replace(self.s3.target, name="photos.s3.example.org"), *APP_KEY)
        headers, body = by_host.call("GET", "/named")
        self.assertEqual((body, headers["x-amz-server-side-encryption"]), (b"by its host", "AES256"))
        self.assertIn('encryption.key_file = "/secrets/keys/encryption.key_file"', self.pod(0).execute(
            "drumlin", "server", "--settings", "--config", CONFIG).stdout)

        paths = {"s3.example.com": "/minio/health/ready", "*.s3.example.com": "/minio/health/ready",
                 "console.example.com": "/console/"}
        for rule in self.get("ingress", RELEASE)["spec"]["rules"]:
            backend = rule["http"]["paths"][0]["backend"]["service"]
            target = self.service(self.issuer.trust, backend["name"], backend["port"]["name"])
            target.send("GET", paths.pop(rule["host"]), {})
        self.assertEqual(paths, {})

    def check_monitor(self) -> None:
        """Reads the metrics as the monitor tells Prometheus to."""
        def entry(selector: Any) -> str:
            return self.kubelet.around.volumes.secret(NAMESPACE, selector["name"])[selector["key"]].decode()

        spec = self.get("servicemonitor", RELEASE)["spec"]
        labels = ",".join(f"{name}={value}" for name, value in spec["selector"]["matchLabels"].items())
        (service,) = json.loads(self.kubectl("get", "services", f"--selector={labels}", "--output=json"))["items"]
        (endpoint,) = spec["endpoints"]
        self.assertEqual(endpoint["scheme"], "https")
        trust = ssl.create_default_context(cadata=entry(endpoint["tlsConfig"]["ca"]["secret"]))
        target = self.service(trust, service["metadata"]["name"], endpoint["port"])
        target.name = endpoint["tlsConfig"]["serverName"]
        headers = {"Authorization": f"Bearer {entry(endpoint['authorization']['credentials'])}"}
        for name in self.pods():
            self.assertIn(b"drumlin_tls_handshakes_total", target.send("GET", endpoint["path"], headers, pod=name)[2])

    def scale_up(self) -> None:
        before = self.uids()
        self.upgrade("replicas=5")
        self.wait_for_rollout()
        self.assertLess(before, self.uids())
        self.admin("balance")  # waits for the moves
        self.assertEqual([node["replicas"] > 0 for node in self.nodes().values()], [True] * 5)
        self.wait("all pods have served clients", lambda: self.s3.served_by == set(self.pods()))

    def renewal(self) -> None:
        def served() -> set[bytes | None]:
            found = set()
            for address in self.s3.target.backends().values():
                with self.s3.target.connect(address) as connection:
                    assert isinstance(connection, ssl.SSLSocket)
                    found.add(connection.getpeercert(binary_form=True))
            return found

        since, renewed = len(self.history()), self.issuer.issue()
        self.put_secret("certificate", renewed)
        mounted = self.pod(0).mounts["/secrets/tls"] / "tls.crt"
        self.wait("the pod has the new file", lambda: mounted.read_text(encoding="ascii") == renewed["tls.crt"])
        self.admin("can-stop", "--wait")  # as a hook that runs before the node has noticed the file
        self.wait("all pods show the new certificate",
                  lambda: served() == {ssl.PEM_cert_to_DER_cert(renewed["tls.crt"])})
        self.assert_restarted(since)

    def rollout(self) -> None:
        since = len(self.history())
        self.upgrade("image.tag=next")
        self.wait_for_rollout()
        self.assert_restarted(since, 4, 3, 2, 1, 0)

    def evict(self, number: int) -> bool:
        name = f"{RELEASE}-{number}"
        try:
            self.plane.api.call("POST", f"/api/v1/namespaces/{NAMESPACE}/pods/{name}/eviction",
                                {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}})
        except api.Refused as refusal:
            self.assertRegex(str(refusal), "^429: .*disruption budget")
            return False
        return True

    def evictions(self) -> None:
        """Asks for two at once, again and again, as `kubectl drain` does on two machines."""
        since, second = len(self.history()), self.pod(3)
        self.wait("the first eviction is allowed", lambda: self.evict(1))
        self.wait("the second eviction is allowed", lambda: self.evict(3))
        self.assert_restarted(since, 1)
        self.wait("the second pod is gone", lambda: second.gone)
        self.wait_for_rollout()
        self.assert_restarted(since, 1, 3)

    def scale_down(self) -> None:
        with self.assertRaisesRegex(ValueError, "leaves out photos-2, which is a founder"):
            self.upgrade("replicas=2")
        leaving = {name: str(node["id"]) for name, node in self.nodes().items() if name in ("photos-3", "photos-4")}
        for name, node in sorted(leaving.items()):
            with self.assertRaisesRegex(ValueError, f"leaves out {name}, whose node may have data") as refusal:
                self.upgrade("replicas=3")
            self.admin("drain", node)
            _, *remedy = str(refusal.exception).split("`")[-2].split()
            self.kubectl(*remedy)
        self.upgrade("replicas=3")
        self.wait_for_rollout()
        for node in leaving.values():
            self.admin("remove", node)
        self.assertEqual(set(self.nodes()), set(self.pods()))
        self.wait("the cluster is healthy",
                  lambda: self.pod(0).execute("drumlin", "admin", "doctor", "--data", "/data").returncode == 0)


if __name__ == "__main__":
    sandbox.main()
