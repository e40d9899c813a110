#!/usr/bin/env python3
"""A cluster of the last release's chart, upgraded and changed under Kubernetes' own controllers."""

import json
import subprocess
from pathlib import Path

import sandbox
import traffic
from chart_case import CHART, NAMESPACE, RELEASE, SMALL, ChartCase

EARLIER_COMMIT = "6805764"
EARLIER_VALUES = {"image": {"tag": "earlier"}, "storage": {"size": "1024Gi"}, "settings": SMALL,
                  "resources": {"requests": {"memory": "2G"}}}


class Upgrade(ChartCase):
    """One story, because each step takes long and needs the cluster of the one before."""

    def test_an_earlier_installation_serves_through_all_changes(self) -> None:
        for step in (self.earlier_installation, self.upgrade_of_the_chart, self.refusals, self.failed_growth,
                     self.rollout_with_a_pod_down, self.new_drives):
            self.say(step.__name__)
            step()
        self.stop_clients()

    def earlier_chart(self) -> Path:
        archive = subprocess.run(["git", "archive", f"{EARLIER_COMMIT}:packaging/helm/drumlin"], cwd=sandbox.ROOT,
                                 capture_output=True, check=False)
        if archive.returncode != 0:
            self.skipTest(f"git has no commit {EARLIER_COMMIT} here, as in a shallow clone")
        directory = sandbox.new_directory("chart")
        subprocess.run(["tar", "--extract", "--directory", directory], input=archive.stdout, check=True)
        return directory

    def earlier_installation(self) -> None:
        for number in range(3):
            self.kubelet.add_machine(f"machine-{number}", {})
        self.install(EARLIER_VALUES, self.earlier_chart())
        self.wait_for_rollout()
        self.s3 = self.root_client()
        self.s3.call("PUT", "/photos")
        self.s3.call("PUT", "/photos/first", b"from the earlier release")

    def upgrade_of_the_chart(self) -> None:
        """Without clients: the earlier pods have no hook, and so stop before the service has turned away from them."""
        since = len(self.history())
        self.upgrade("image.tag=next")
        self.wait_for_rollout()
        self.assert_restarted(since, 2, 1, 0, hook=False)
        self.assertEqual(self.s3.call("GET", "/photos/first")[1], b"from the earlier release")

    def refusals(self) -> None:
        before = self.get("statefulset", RELEASE)["spec"]
        for values, message in (("founders=1", "founders can never change: set founders=3"),
                                ("storage.size=2Ti", "Change the volumes"),
                                ("storage.className=fast", "Change the volumes"),
                                ("drives.count=1,drives.size=1Ti", "Change the volumes")):
            with self.assertRaisesRegex(ValueError, message):
                self.upgrade(values)
        self.assertEqual(self.get("statefulset", RELEASE)["spec"], before)

    def failed_growth(self) -> None:
        """A pod that never got a volume has no node to drain."""
        self.kubelet.around.volumes.exhausted = True
        self.upgrade("replicas=4")
        self.wait("the pod waits", lambda: self.kubelet.manifests.get(NAMESPACE, "photos-3"))
        self.upgrade("replicas=3")
        self.wait_for_rollout()
        self.kubectl("delete", "persistentvolumeclaim", "data-photos-3")
        self.kubelet.around.volumes.exhausted = False

    def upgrade_from_file(self, settings: dict[str, int]) -> None:
        values = {**EARLIER_VALUES, "image": {"tag": "next"}, "settings": {**SMALL, **settings}}
        self.helm("upgrade", RELEASE, str(CHART), "--values=-", text=json.dumps(values))

    def rollout_with_a_pod_down(self) -> None:
        """The controller deletes the last pod although the first is down. Only the hook keeps it running, even if the
        new configuration is one that its program refuses."""
        self.kubelet.around.held.add((NAMESPACE, "photos-0"))
        self.wait("the service has turned away", lambda: set(self.service().backends()) == {"photos-1", "photos-2"})
        self.start_clients(self.s3, "photos")
        since, last = len(self.history()), self.pod(2)
        self.upgrade_from_file({"log.of_a_later_release": 1})
        self.wait("the hook waits", lambda: "node 1 does not answer" in last.hook_log.read_text(encoding="utf-8"))
        self.upgrade_from_file({"log.lines_per_s": 500})
        self.wait_for_clients()
        self.assert_restarted(since)

        config = self.pod(0).mounts["/etc/drumlin"] / "drumlin.toml"
        self.wait("the pod has the new file", lambda: "lines_per_s" in config.read_text(encoding="utf-8"))
        self.kubelet.around.held.clear()
        self.wait_for_rollout()
        stops = [event for event in self.history()[since:] if event.endswith((" started", " exited with 0"))]
        self.assertEqual(stops, ["photos-0 started", *(f"photos-{number} {event}" for number in (2, 1, 0) for event in
                                                       ("hook exited with 0", "exited with 0", "started"))])

    def new_drives(self) -> None:
        """The steps of "Change the volumes" in docs/KUBERNETES.md."""
        since = len(self.history())
        self.kubectl("delete", "statefulset", RELEASE, "--cascade=orphan")
        with self.assertRaisesRegex(ValueError, "leaves out photos-2"):  # only the claims say that it exists
            self.upgrade("replicas=2")
        self.upgrade("drives.count=1", "drives.size=1Ti", "storage.size=2Ti")
        for number in range(3):
            self.replace_pod(number)
        self.wait_for_rollout()
        self.assert_restarted(since, 0, 1, 2)
        drives = [each.mounts["/drives/1"] for each in self.pods().values()]
        self.wait("each drive has a large body", lambda: all(
            any(file.stat().st_size >= traffic.LARGE_BYTES for file in drive.rglob("*")) for drive in drives))

    def replace_pod(self, number: int) -> None:
        former = self.pod(number)
        self.kubectl("delete", "pod", former.name)
        self.wait("the new pod is ready", lambda: former.gone and former.name in self.service().backends())


if __name__ == "__main__":
    sandbox.main()
