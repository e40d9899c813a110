#!/usr/bin/env python3
"""The Helm chart and the plain manifests, without a Kubernetes cluster. The first run installs helm from conda-forge,
and the schemas of Kubernetes from PyPI, below build. cluster_test.py starts nodes from both, and the tests in
kubernetes/ install the chart."""

import base64
import importlib
import json
import subprocess
import sys
import tempfile
import tomllib
import unittest
from typing import Any

import machine
import manifests
import yaml  # type: ignore[import-untyped]
from manifests import CHART, chart

VALIDATOR = ("kubernetes-validate==1.37.0", "importlib_resources==7.1.0", "packaging==26.4")  # the rest is in the venv
VALIDATOR_PREFIX = machine.ROOT / "build" / VALIDATOR[0].replace("==", "-")
KUBERNETES_VERSIONS = ("1.27", "1.37")  # the oldest that Chart.yaml allows, and the newest
SINGLE = ("founders=1", "replicas=1")
ALL_VALUES = ("replicas=7", "founders=5", "zones=true", "hosts=true",
              "existingSecret=mine", "image.repository=store/drumlin",
              "image.tag=next", "image.pullSecrets={login}", "storage.size=1Ti", "storage.className=fast",
              "resources.limits.memory=2Gi", r"settings.node\.region=north")
PRODUCTION = ("tls.secretName=certificate", "drives.count=2,drives.size=4Ti,drives.className=large", "ipv6=true",
              r"keyFiles.oidc\.ca_file.secretName=issuer,keyFiles.oidc\.ca_file.key=ca.crt",
              "setup.toml=[buckets.photos],setup.secretName=users", "priorityClassName=storage",
              "extraVolumes[0].name=audit,extraVolumes[0].emptyDir.sizeLimit=1Gi",
              "extraVolumeMounts[0].name=audit,extraVolumeMounts[0].mountPath=/mnt/audit",
              "serviceAccount.create=true,serviceAccount.name=nodes,serviceAccount.mountToken=true",
              "tolerations[0].operator=Exists", "nodeSelector.disks=many", "service.type=LoadBalancer",
              "ingress.enabled=true,ingress.className=public,ingress.tlsSecretName=public",
              "ingress.hosts={s3.example.com},ingress.apiHost=console.example.com", "networkPolicy.enabled=true")
ODD_TEXT = ' "a": <no value> {{ fail "x" }} $(HOME) \\ #\n---\n\tünï \U0001f600\n\n'


def chart_of(values: dict[str, Any]) -> manifests.Manifests:
    with tempfile.NamedTemporaryFile("w", suffix=".yaml", encoding="utf-8") as file:
        json.dump(values, file, ensure_ascii=False)
        file.flush()
        return chart(flags=("--values", file.name))


class Chart(unittest.TestCase):
    def test_lint(self) -> None:
        for values in ((), SINGLE, ALL_VALUES, (*PRODUCTION, "serviceMonitor.enabled=true")):
            done = manifests.helm("lint", "--strict", str(CHART), *(f"--set={value}" for value in values))
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_schemas_of_kubernetes(self) -> None:
        if not VALIDATOR_PREFIX.exists():
            done = subprocess.run([sys.executable, "-m", "pip", "install", "--quiet", "--disable-pip-version-check",
                                   "--no-deps", "--target", str(VALIDATOR_PREFIX), *VALIDATOR], check=False)
            if done.returncode != 0:
                self.skipTest("pip could not install kubernetes-validate")
        sys.path.insert(0, str(VALIDATOR_PREFIX))
        validator = importlib.import_module("kubernetes_validate")
        for there in (manifests.plain(), chart(), chart(*SINGLE), chart(*ALL_VALUES), chart(*PRODUCTION)):
            for version in KUBERNETES_VERSIONS:
                for document in there.values():
                    validator.validate(document, version, strict=True)

        misspelt = chart()
        manifests.pod(misspelt)["containers"][0]["enviroment"] = []
        with self.assertRaisesRegex(validator.ValidationError, "enviroment"):
            validator.validate(misspelt["StatefulSet", "drumlin"], KUBERNETES_VERSIONS[0], strict=True)

    def test_defaults_are_the_plain_manifests(self) -> None:
        plain, rendered = manifests.plain(), chart()
        self.assertEqual(set(rendered), set(plain))
        self.assertEqual(tomllib.loads(manifests.config(rendered)), tomllib.loads(manifests.config(plain)))
        del rendered["StatefulSet", "drumlin"]["spec"]["template"]["metadata"]["annotations"]
        del manifests.pod(rendered)["containers"][0]["imagePullPolicy"]

        def without_instance(value: object) -> object:
            if isinstance(value, dict):
                return {key: without_instance(each) for key, each in value.items()
                        if key != "app.kubernetes.io/instance"}
            return [without_instance(each) for each in value] if isinstance(value, list) else value

        for key, document in plain.items():
            self.assertEqual(without_instance(rendered[key].get("spec")), document.get("spec"), key)

    def test_versions_are_the_projects(self) -> None:
        shown = manifests.helm("show", "chart", str(CHART)).stdout.splitlines()
        for field in ("version", "appVersion"):
            self.assertIn(f"{field}: {machine.release.version()}", shown)

    def test_replicas_changes_nothing_else(self) -> None:
        for values in (("existingSecret=mine",), (*SINGLE, "existingSecret=mine"), (*ALL_VALUES, *PRODUCTION)):
            before = chart(*values)
            for replicas in (0, 4, 12):
                after = chart(*values, f"replicas={replicas}", flags=("--is-upgrade",))
                before["StatefulSet", "drumlin"]["spec"]["replicas"] = replicas
                self.assertEqual(after, before)
        # Nor do the pods depend on generated keys.
        three, four = (chart(f"replicas={count}")["StatefulSet", "drumlin"]["spec"]["template"] for count in (3, 4))
        self.assertEqual(three, four)

    def test_settings_keep_their_types_and_restart_the_pods(self) -> None:
        there = chart_of({"settings": {"limits.snapshot_bytes_per_s": 10737418240, "cluster.tls": False,
                                       "node.zone": ODD_TEXT, "oidc.rules": ["a, b", ODD_TEXT], "server.domains": []}})
        config = tomllib.loads(manifests.config(there))
        self.assertEqual(repr(config["limits"]["snapshot_bytes_per_s"]), "10737418240")
        self.assertIs(config["cluster"]["tls"], False)
        self.assertEqual(config["node"]["zone"], ODD_TEXT)
        self.assertEqual((config["oidc"]["rules"], config["server"]["domains"]), (["a, b", ODD_TEXT], []))
        self.assertNotEqual(*(each["StatefulSet", "drumlin"]["spec"]["template"] for each in (there, chart())))

    def test_memory_is_shared_out_alike_for_sizes_with_units(self) -> None:
        def log_cache(bodies: str | int) -> int:
            there = chart_of({"resources": {"requests": {"memory": "1Gi"}},
                              "settings": {"limits.body_bytes_in_flight": bodies}})
            return int(tomllib.loads(manifests.config(there))["limits"]["log_cache_bytes"])

        for text, size in (("400MiB", 400 << 20), ("400m", 400 << 20), ("0.4 GB", 4 * 10**8), ("419430400", 400 << 20)):
            self.assertEqual(log_cache(text), log_cache(size), text)

    def test_values_arrive(self) -> None:
        there = chart(*ALL_VALUES, release="photos")
        self.assertEqual({name for _, name in there}, {"photos", "photos-api", "photos-nodes"})
        pod = manifests.pod(there, "photos")
        container = pod["containers"][0]
        self.assertEqual(pod["imagePullSecrets"], [{"name": "login"}])
        self.assertEqual(container["image"], "store/drumlin:next")
        self.assertEqual(container["envFrom"], [{"secretRef": {"name": "mine"}}])
        self.assertEqual(container["resources"]["limits"], {"memory": "2Gi"})
        self.assertIn({"name": "DRUMLIN_NODE_ADVERTISE", "value": "$(POD_NAME).photos-nodes"}, container["env"])
        claim = there["StatefulSet", "photos"]["spec"]["volumeClaimTemplates"][0]["spec"]
        self.assertEqual((claim["storageClassName"], claim["resources"]["requests"]["storage"]), ("fast", "1Ti"))
        cluster = tomllib.loads(manifests.config(there, "photos"))["cluster"]
        self.assertEqual(cluster["join"], "photos-nodes:9002")
        self.assertEqual([(node["id"], node["peer"]) for node in cluster["nodes"]],
                         [(number + 1, f"photos-{number}.photos-nodes:9002") for number in range(5)])

    def test_a_set_up_stays_text_and_restarts_the_pods(self) -> None:
        setups = [{"toml": ODD_TEXT, "files": {"a.json": ODD_TEXT}}, {"toml": ODD_TEXT, "files": {"a.json": "other"}},
                  {"toml": "other", "files": {"a.json": ODD_TEXT}}]
        rendered = [chart_of({"setup": setup}) for setup in setups]
        self.assertEqual(rendered[0]["ConfigMap", "drumlin-setup"]["data"],
                         {"setup.toml": ODD_TEXT, "a.json": ODD_TEXT})
        self.assertEqual(len({str(each["StatefulSet", "drumlin"]["spec"]["template"]) for each in rendered}), 3)

    def test_the_cluster_may_assign_the_user(self) -> None:
        context = manifests.pod(chart("assignedUser=true"))["securityContext"]
        self.assertEqual(set(context), {"runAsNonRoot", "fsGroupChangePolicy", "seccompProfile"})

    def test_values_for_production_arrive(self) -> None:
        there = chart(*PRODUCTION, "serviceAccount.annotations.a=b", "service.annotations.c=d", "podAnnotations.e=f",
                      "ingress.annotations.g=h", "affinity.nodeAffinity.x=y", "serviceMonitor.enabled=true",
                      "serviceMonitor.labels.release=mine,serviceMonitor.interval=30s",
                      "serviceMonitor.tlsConfig.serverName=s3.example.com")
        pod, spec = manifests.pod(there), there["StatefulSet", "drumlin"]["spec"]
        self.assertEqual([pod[field] for field in ("serviceAccountName", "automountServiceAccountToken",
                                                   "priorityClassName", "affinity")],
                         ["nodes", True, "storage", {"nodeAffinity": {"x": "y"}}])
        self.assertEqual([there[key]["metadata"]["annotations"] for key in
                          (("ServiceAccount", "nodes"), ("Service", "drumlin"), ("Ingress", "drumlin"))],
                         [{"a": "b"}, {"c": "d"}, {"g": "h"}])
        self.assertEqual(spec["template"]["metadata"]["annotations"]["e"], "f")
        self.assertEqual([claim["spec"].get("storageClassName") for claim in spec["volumeClaimTemplates"]],
                         [None, "large", "large"])
        self.assertEqual({name: each["spec"].get("type") for (kind, name), each in there.items() if kind == "Service"},
                         {"drumlin": "LoadBalancer", "drumlin-api": None, "drumlin-nodes": None})
        ingress = there["Ingress", "drumlin"]["spec"]
        self.assertEqual((ingress["ingressClassName"], ingress["tls"]),
                         ("public", [{"secretName": "public", "hosts": ["s3.example.com", "console.example.com"]}]))
        monitor = there["ServiceMonitor", "drumlin"]
        endpoint = monitor["spec"]["endpoints"][0]
        self.assertEqual((monitor["metadata"]["labels"]["release"], endpoint["interval"], endpoint["tlsConfig"]),
                         ("mine", "30s", {"serverName": "s3.example.com"}))

    def test_the_network_policy_admits_only_who_is_named(self) -> None:
        def admitted(**values: Any) -> dict[int, Any]:
            spec = chart_of({"networkPolicy": {"enabled": True, **values}})["NetworkPolicy", "drumlin"]["spec"]
            self.assertEqual(spec["podSelector"], own)
            return {port["port"]: rule["from"] for rule in spec["ingress"] for port in rule["ports"]}

        own = chart()["StatefulSet", "drumlin"]["spec"]["selector"]
        namespace: list[Any] = [{"podSelector": {}}]
        peers = [{"podSelector": own}]
        shop, office = [{"namespaceSelector": {"matchLabels": {"a": "shop"}}}], [{"ipBlock": {"cidr": "192.0.2.0/24"}}]
        self.assertEqual(admitted(), {9000: namespace, 9001: namespace, 9002: peers})
        self.assertEqual(admitted(s3From=shop, apiFrom=office), {9000: shop, 9001: office, 9002: peers})

    def test_the_example_of_the_manual_renders(self) -> None:
        page = (machine.ROOT / "docs" / "KUBERNETES.md").read_text(encoding="utf-8")
        there = chart_of(yaml.safe_load(page.partition("```yaml")[2].partition("```")[0]))
        self.assertLess({"Ingress", "NetworkPolicy", "ServiceMonitor"}, {kind for kind, _ in there})

    def test_generated_keys(self) -> None:
        one, other = (chart()["Secret", "drumlin-keys"] for _ in range(2))
        self.assertEqual(set(one["data"]), set(manifests.plain()["Secret", "drumlin-keys"]["stringData"]))
        self.assertEqual(one["metadata"]["annotations"]["helm.sh/resource-policy"], "keep")
        for name, value in one["data"].items():
            self.assertGreaterEqual(len(base64.b64decode(value)), 20)
            self.assertNotEqual(value, other["data"][name])
        # Without a cluster helm finds no secret, as if it were deleted.
        with self.assertRaisesRegex(ValueError, "there is no secret drumlin-keys"):
            chart(flags=("--is-upgrade",))

    def test_refusals(self) -> None:
        mount = "extraVolumeMounts[0].name=a,extraVolumeMounts[0].mountPath"
        for value, message in (
                ("replicas=2", r"replicas \(2\) is below founders \(3\)"), ("founders=0", "founders"),
                ("replicas=many", "replicas"), ("replicaCount=4", "replicaCount"),
                ("settings.cluster.shards=8", "settings"), ("settings.shards=8", "not the full name of a setting"),
                ("settings.a\\.b\nports\\.s3=80", "not the full name of a setting"),
                (r"settings.ports\.s3=80", "the chart sets ports.s3 itself"),
                (r"settings.tls\.key=/key", "set tls.secretName instead"),
                (r"settings.auth\.secret_key=mine", "set existingSecret"),
                (r"settings.node\.zone=a,zones=true", "already set by zones=true"),
                (r"settings.node\.host=a", "set hosts=true instead"),
                (r"settings.setup\.file=/a,setup.toml=b", "setup.file is already set"),
                (r"settings.auth\.metrics_token=a,serviceMonitor.enabled=true", "remove auth.metrics_token"),
                ("resources.requests.memory=512m", "/resources/requests/memory"), ("storage.size=1TB", "/storage/size"),
                ("drives.count=2", "drives.size is empty"), ("drives.size=1Ti", "drives.count is 0"),
                ("tls.enabled=true", "'enabled' not allowed"), ("tls.secretName=a b", "/tls/secretName"),
                (r"keyFiles.node\.data.key=a", "'node.data' not allowed"),
                (r"keyFiles.oidc\.ca_file.key=a", "missing property 'secretName'"),
                ("setup.secretName=a", "setup.toml is empty"),
                (r"setup.toml=a,setup.files.setup\.toml=b", "that of the set-up itself"),
                ("extraVolumes[0].name=a", "a is not mounted"), ("extraVolumes[0].name=data", "uses the name data"),
                (f"{mount}=/mnt", "there is no volume a"), (f"{mount}=//data/", "the chart uses //data/ itself"),
                ("serviceAccount.annotations.a=b", "set serviceAccount.create=true"),
                ("tolerations[0].efect=NoSchedule", "'efect' not allowed"), ("service.type=Public", "/service/type"),
                ("ingress.enabled=true", "the ingress has no host name"),
                ("ingress.hosts={https://example.com}", "/ingress/hosts/0"),
                ("ingress.hosts={example.com},ingress.apiHost=example.com", "need different names"),
                ("serviceMonitor.tlsConfig.serverName=a", "the nodes have no TLS"),
                ("networkPolicy.s3From[0].namespaceSelector.name=shop", "'name' not allowed")):
            with self.subTest(value), self.assertRaisesRegex(ValueError, message):
                chart(value)
        with self.assertRaisesRegex(ValueError, "cannot name services and pods"):
            chart(release="3.photos")


if __name__ == "__main__":
    if why := manifests.install_helm():
        print(f"SKIPPED: {why}", file=sys.stderr)
        sys.exit(machine.SKIPPED)
    unittest.main(verbosity=2)
