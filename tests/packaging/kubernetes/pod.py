"""Runs one pod as the kubelet would: its container, probes, hook and status."""

import contextlib
import dataclasses
import http.client
import json
import math
import re
import ssl
import subprocess
import sys
import time
import tomllib
from pathlib import Path
from typing import Any

import api
import network
import sandbox
import volumes

RESTART_DELAY_S = 2
# The program needs the libraries of this machine. Its user can write only to the volumes.
SYSTEM = [path for path in ("/usr", "/lib", "/lib64", "/proc", "/dev/null", "/dev/urandom") if Path(path).exists()]
# The kubelet does not check the certificates of pods.
UNCHECKED_TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
UNCHECKED_TLS.check_hostname = False
UNCHECKED_TLS.verify_mode = ssl.CERT_NONE


@dataclasses.dataclass
class Surroundings:
    """What all pods share."""

    api: api.Api
    network: network.Network
    volumes: volumes.Volumes
    images: dict[str, Path]  # the program of each image
    held: set[tuple[str, str]] = dataclasses.field(default_factory=set)  # pods that are down, by namespace and name
    history: list[tuple[str, str, str]] = dataclasses.field(default_factory=list)  # namespace, pod, event


class Probe:
    def __init__(self, container: Any, name: str, address: str) -> None:
        self._spec, self._address = container[name], address
        self._port = {port["name"]: port["containerPort"] for port in container["ports"]}[self._spec["httpGet"]["port"]]
        self._due, self._failures = 0.0, 0
        self.result: bool | None = None  # None until it has passed, or failed often enough

    def ask_if_due(self) -> None:
        if time.monotonic() < self._due:
            return
        self._due = time.monotonic() + self._spec["periodSeconds"]
        self._failures = 0 if self._passes() else self._failures + 1
        if self._failures == 0 or self._failures >= self._spec["failureThreshold"]:
            self.result = self._failures == 0

    def _passes(self) -> bool:
        get, timeout = self._spec["httpGet"], self._spec["timeoutSeconds"]
        connection = (http.client.HTTPSConnection(self._address, self._port, timeout=timeout, context=UNCHECKED_TLS)
                      if get["scheme"] == "HTTPS" else http.client.HTTPConnection(self._address, self._port, timeout))
        try:
            with contextlib.closing(connection):
                connection.request("GET", get["path"])
                return 200 <= connection.getresponse().status < 400
        except (OSError, http.client.HTTPException):
            return False


class Pod:
    """step() must be called again and again, by one thread, until `gone`."""

    def __init__(self, around: Surroundings, manifest: Any, ipv6: bool) -> None:
        self._around, self.manifest = around, manifest
        self.namespace, self.name, self.uid = (manifest["metadata"][field] for field in ("namespace", "name", "uid"))
        self._path = f"/api/v1/namespaces/{self.namespace}/pods/{self.name}"
        (self._container,) = manifest["spec"]["containers"]
        self._ip = around.network.new_pod_ip(ipv6)
        self._directory = sandbox.new_directory(self.name)
        self.root = self._directory / "root"
        (self.root / "etc").mkdir(parents=True)
        (self.root / "etc" / "nsswitch.conf").write_text("hosts: files\n")
        (self.root / "etc" / "host.conf").write_text("multi on\n")
        self.log, self.hook_log = self._directory / "log", self._directory / "hook"
        self.log.touch()
        self.hook_log.touch()
        self.mounts: dict[str, Path] = {}
        self._variables: dict[str, str] = {}
        self._process: subprocess.Popen[bytes] | None = None
        self._hook: subprocess.Popen[bytes] | None = None
        self._probes: dict[str, Probe] = {}
        self._hosts = ""
        self._reported: tuple[bool, bool] | None = None
        self._start_at, self._kill_at = 0.0, math.inf
        self._signalled = self.gone = False

    def _note(self, event: str) -> None:
        self._around.history.append((self.namespace, self.name, event))

    def step(self, manifest: Any) -> None:
        """`manifest`: the pod as the API server has it now, if it does."""
        if manifest is None or manifest["metadata"]["uid"] != self.uid:
            self.kill()
            self.gone = True
            return
        self.manifest = manifest
        held = (self.namespace, self.name) in self._around.held
        if held or time.monotonic() > self._kill_at:
            self.kill()
        if self._process is not None and self._process.poll() is not None:
            self._note(f"exited with {self._process.returncode}")
            self._process, self._probes = None, {}
            self._start_at = time.monotonic() + RESTART_DELAY_S
        try:
            self._update_files()
            if "deletionTimestamp" in manifest["metadata"]:
                self._terminate()
            elif self._process is None and not held and time.monotonic() > self._start_at:
                self._start()
        except volumes.Missing as missing:
            if self._reported is None:
                self._note(f"waits for {missing}")
        if not self.gone:
            self._report(self._probe())

    def kill(self) -> None:
        for process in (self._hook, self._process):
            if process is not None:
                process.kill()
                process.wait()

    def _update_files(self) -> None:
        if (hosts := self._around.network.hosts(self.namespace)) != self._hosts:
            self._hosts = hosts
            (self._directory / "hosts").write_text(hosts)
            (self._directory / "hosts").replace(self.root / "etc" / "hosts")
        places = self._around.volumes.update(self.manifest, self._directory)
        self.mounts = {mount["mountPath"]: places[mount["name"]] for mount in self._container["volumeMounts"]}

    def _read_variables(self) -> dict[str, str]:
        def secret(name: str) -> dict[str, str]:
            return {key: value.decode() for key, value in self._around.volumes.secret(self.namespace, name).items()}

        labels = self.manifest["metadata"]["labels"]
        fields = {"metadata.name": self.name, **{f"metadata.labels['{key}']": text for key, text in labels.items()}}
        found = {"PATH": "/opt"}
        for source in self._container["envFrom"]:
            found |= secret(source["secretRef"]["name"])
        for variable in self._container["env"]:
            if "value" in variable:
                value = re.sub(r"\$\((\w+)\)", lambda name: found.get(name[1], name[0]), variable["value"])
            elif entry := variable["valueFrom"].get("secretKeyRef"):
                value = secret(entry["name"])[entry["key"]]
            else:
                value = fields.get(variable["valueFrom"]["fieldRef"]["fieldPath"], "")
            found[variable["name"]] = value
        return found

    def _own_address(self) -> dict[str, str]:
        """All pods share one network, so "all addresses" becomes the pod's own, if it has one of that family."""
        config = tomllib.loads((self.mounts["/etc/drumlin"] / "drumlin.toml").read_text(encoding="utf-8"))
        covered = config["node"]["listen"] in (("::",) if ":" in self._ip else ("::", "0.0.0.0"))
        return {"DRUMLIN_NODE_LISTEN": network.loopback(self._ip) if covered else "127.0.0.1"}

    def _command_line(self, command: list[str]) -> list[str]:
        user = self.manifest["spec"]["securityContext"]
        mounts = {"/opt/drumlin": self._around.images[self._container["image"]], **self.mounts}
        environment = {**self._variables, **(self._own_address() if "--config" in command else {})}
        return [sys.executable, "-I", "-S", str(Path(__file__).with_name("container.py")), json.dumps({
            "root": str(self.root), "host_name": self.manifest["spec"]["hostname"],
            "mounts": {**{path: path for path in SYSTEM}, **{path: str(source) for path, source in mounts.items()}},
            "user": user["runAsUser"], "groups": [user["runAsGroup"], user["fsGroup"]],
            "command": command, "environment": environment})]

    def _spawn(self, command: list[str], log: Path) -> subprocess.Popen[bytes]:
        with log.open("ab") as output:
            return subprocess.Popen(self._command_line(command), stdin=subprocess.DEVNULL, stdout=output, stderr=output)

    def execute(self, *command: str) -> subprocess.CompletedProcess[str]:
        """As `kubectl exec`. Any thread may call it."""
        return subprocess.run(self._command_line(list(command)), stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, timeout=sandbox.TIMEOUT_S, check=False)

    def _start(self) -> None:
        self._variables = self._read_variables()
        self._process = self._spawn(["drumlin", *self._container["args"]], self.log)
        self._probes = {name: Probe(self._container, f"{name}Probe", network.loopback(self._ip))
                        for name in ("startup", "liveness", "readiness")}
        self._note("started")

    def _probe(self) -> bool:
        """Whether the pod is ready."""
        if self._process is None:
            return False
        started = self._probes["startup"].result
        for name in ("liveness", "readiness") if started else ("startup",):
            self._probes[name].ask_if_due()
        if self._kill_at == math.inf and False in (self._probes["startup"].result, self._probes["liveness"].result):
            self._note("failed its probe")
            self.kill()
        return bool(self._probes["readiness"].result)

    def _terminate(self) -> None:
        """The hook, then SIGTERM whatever the hook's result. step() kills both when the grace period is over."""
        if self._process is None:
            self.kill()
            self._call("DELETE", self._path, {"gracePeriodSeconds": 0, "preconditions": {"uid": self.uid}})
            self.gone = True
            return
        if self._kill_at == math.inf and (hook := self._container.get("lifecycle", {}).get("preStop")):
            self._hook = self._spawn(hook["exec"]["command"], self.hook_log)
        self._kill_at = min(self._kill_at, time.monotonic() + self.manifest["metadata"]["deletionGracePeriodSeconds"])
        if not self._signalled and (self._hook is None or self._hook.poll() is not None):
            if self._hook is not None:
                self._note(f"hook exited with {self._hook.returncode}")
            self._signalled = True
            self._process.terminate()

    def _report(self, ready: bool) -> None:
        running = bool(self._variables)
        if (running, ready) == self._reported:
            return
        self._reported = running, ready
        if ready:
            self._note("ready")
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        self._call("PATCH", f"{self._path}/status", {"metadata": {"uid": self.uid}, "status": {
            "phase": "Running" if running else "Pending", "podIP": self._ip, "podIPs": [{"ip": self._ip}],
            "conditions": [{"type": "Ready", "status": str(ready), "lastTransitionTime": now}]}})

    def _call(self, method: str, path: str, body: Any) -> None:
        try:
            self._around.api.call(method, path, body)
        except api.Refused as refusal:
            if refusal.status not in (404, 409):  # the pod is gone, or replaced
                raise
