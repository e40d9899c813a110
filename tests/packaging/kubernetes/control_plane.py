"""Kubernetes' own etcd, API server, controllers and scheduler, on loopback. Start it only in the sandbox."""

import json
import secrets
import subprocess

import api
import sandbox

# Not those of nodes: they would evict the pods of a kubelet that renews no lease.
CONTROLLERS = ("statefulset", "disruption", "endpointslice", "garbagecollector", "serviceaccount",
               "persistentvolume-binder", "pvc-protection")
ETCD, ETCD_PEER = "http://127.0.0.1:2379", "http://127.0.0.1:2380"


class ControlPlane:
    def __init__(self) -> None:
        self._directory = sandbox.new_directory("control-plane")
        self._processes: dict[str, subprocess.Popen[bytes]] = {}
        self._kubeconfig = self._directory / "kubeconfig"
        self._environment = {"HOME": str(self._directory), "KUBECONFIG": str(self._kubeconfig)}
        token = secrets.token_hex()
        certificate, key, tokens = (self._directory / name for name in ("tls.crt", "tls.key", "tokens"))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc",
                        "-subj", "/CN=kubernetes", "-addext", f"subjectAltName=IP:{api.HOST}", "-keyout", key,
                        "-out", certificate], check=True, capture_output=True)
        tokens.write_text(f"{token},test,test,system:masters\n", encoding="ascii")
        url = f"https://{api.HOST}:{api.PORT}"
        self._kubeconfig.touch(0o600)
        self._kubeconfig.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": url, "certificate-authority": str(certificate)}}],
            "users": [{"name": "test", "user": {"token": token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}), encoding="utf-8")
        self.api = api.Api(certificate, token)

        self._start("etcd", f"--data-dir={self._directory}/etcd", f"--listen-client-urls={ETCD}",
                    f"--advertise-client-urls={ETCD}", f"--listen-peer-urls={ETCD_PEER}",
                    f"--initial-advertise-peer-urls={ETCD_PEER}", f"--initial-cluster=default={ETCD_PEER}")
        self._start("kube-apiserver", f"--etcd-servers={ETCD}", f"--bind-address={api.HOST}",
                    f"--secure-port={api.PORT}", f"--advertise-address={api.HOST}", "--endpoint-reconciler-type=none",
                    f"--tls-cert-file={certificate}", f"--tls-private-key-file={key}", f"--token-auth-file={tokens}",
                    f"--service-account-issuer={url}", f"--service-account-key-file={certificate}",
                    f"--service-account-signing-key-file={key}",
                    "--service-cluster-ip-range=198.51.100.0/24,2001:db8:1::/112",
                    "--disable-admission-plugins=TaintNodesByCondition",
                    "--feature-gates=PodTopologyLabelsAdmission=true")  # the default since 1.35
        sandbox.wait_until("the API server is ready", self._ready)
        common = (f"--kubeconfig={self._kubeconfig}", f"--bind-address={api.HOST}", "--secure-port=0",
                  "--leader-elect=false")
        self._start("kube-controller-manager", *common, f"--controllers={','.join(CONTROLLERS)}",
                    "--pvclaimbinder-sync-period=1s", f"--flex-volume-plugin-dir={self._directory}/plugins")
        self._start("kube-scheduler", *common)

    def _start(self, name: str, *flags: str) -> None:
        with (self._directory / f"{name}.log").open("wb") as log:
            self._processes[name] = subprocess.Popen([sandbox.PROGRAMS[name], *flags], stdin=subprocess.DEVNULL,
                                                     stdout=log, stderr=log, env=self._environment)

    def _ready(self) -> bool:
        self.check()
        try:
            self.api.call("GET", "/readyz")
        except (OSError, api.Refused):
            return False
        return True

    def check(self) -> None:
        for name, process in self._processes.items():
            if process.poll() is not None:
                log = (self._directory / f"{name}.log").read_text(errors="replace")
                raise AssertionError(f"{name} has ended with {process.returncode}:\n{log[-3000:]}")

    def run(self, program: str, *words: str, text: str = "") -> str:
        """Runs helm or kubectl with `text` as its input. Raises ValueError with the message of a failure."""
        done = subprocess.run([sandbox.PROGRAMS[program], *words], input=text, capture_output=True, text=True,
                              env=self._environment, timeout=sandbox.TIMEOUT_S, check=False)
        if done.returncode != 0:
            raise ValueError(done.stderr)
        return done.stdout

    def close(self) -> None:
        for process in reversed(self._processes.values()):
            process.kill()
            process.wait()
