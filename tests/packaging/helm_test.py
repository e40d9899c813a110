#!/usr/bin/env python3
"""The Helm chart and the plain manifests, without a Kubernetes cluster. The first run installs helm from conda-forge,
and the schemas of Kubernetes from PyPI, below build. cluster_test.py starts nodes from both."""

import base64
import importlib
import subprocess
import sys
import tempfile
import tomllib
import unittest

import machine
import manifests
from manifests import CHART, chart

VALIDATOR = ("kubernetes-validate==1.37.0", "importlib_resources==7.1.0", "packaging==26.4")  # the rest is in the venv
VALIDATOR_PREFIX = machine.ROOT / "build" / VALIDATOR[0].replace("==", "-")
KUBERNETES_VERSIONS = ("1.27", "1.37")  # the oldest that Chart.yaml allows, and the newest
SINGLE = ("founders=1", "replicas=1")
ALL_VALUES = ("replicas=7", "founders=5", "zones=true", "existingSecret=mine", "image.repository=store/drumlin",
              "image.tag=next", "image.pullSecrets={login}", "storage.size=1Ti", "storage.className=fast",
              "resources.limits.memory=2Gi", r"settings.node\.region=north")


class Chart(unittest.TestCase):
    def test_lint(self) -> None:
        for values in ((), SINGLE, ALL_VALUES):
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
        for there in (manifests.plain(), chart(), chart(*SINGLE), chart(*ALL_VALUES)):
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
        for values in (("existingSecret=mine",), (*SINGLE, "existingSecret=mine"), ALL_VALUES):
            before = chart(*values)
            for replicas in (0, 4, 12):
                after = chart(*values, f"replicas={replicas}", flags=("--is-upgrade",))
                before["StatefulSet", "drumlin"]["spec"]["replicas"] = replicas
                self.assertEqual(after, before)
        # Nor do the pods depend on generated keys.
        three, four = (chart(f"replicas={count}")["StatefulSet", "drumlin"]["spec"]["template"] for count in (3, 4))
        self.assertEqual(three, four)

    def test_settings_keep_their_types_and_restart_the_pods(self) -> None:
        with tempfile.NamedTemporaryFile("w", suffix=".yaml", encoding="utf-8") as file:
            file.write("settings: {limits.snapshot_bytes_per_s: 10737418240, cluster.tls: false, node.zone: 'a\"<b'}")
            file.flush()
            there = chart(flags=("--values", file.name))
        config = tomllib.loads(manifests.config(there))
        self.assertEqual(repr(config["limits"]["snapshot_bytes_per_s"]), "10737418240")
        self.assertIs(config["cluster"]["tls"], False)
        self.assertEqual(config["node"]["zone"], 'a"<b')
        self.assertNotEqual(*(each["StatefulSet", "drumlin"]["spec"]["template"] for each in (there, chart())))

    def test_values_arrive(self) -> None:
        there = chart(*ALL_VALUES, release="photos")
        self.assertEqual({name for _, name in there}, {"photos", "photos-nodes"})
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
        for value, message in (("replicas=2", r"replicas \(2\) is below founders \(3\)"), ("founders=0", "founders"),
                               ("replicas=many", "replicas"), ("replicaCount=4", "replicaCount"),
                               ("settings.cluster.shards=8", "settings"),
                               (r"settings.ports\.s3=80", "the chart sets ports.s3 itself")):
            with self.subTest(value), self.assertRaisesRegex(ValueError, message):
                chart(value)


if __name__ == "__main__":
    if why := manifests.install_helm():
        print(f"SKIPPED: {why}", file=sys.stderr)
        sys.exit(machine.SKIPPED)
    unittest.main()
