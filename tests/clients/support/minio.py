"""A real MinIO on loopback, a Drumlin that is started in the same way, and MinIO's command mc."""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
import typing
import urllib.request

import botocore.config
from support.world import BINARY, REGION, ROOT, cluster, new_client

MC = os.path.join(ROOT, "build", "venv", "mc", "bin", "mc")
MINIO = os.path.join(ROOT, "build", "venv", "minio", "bin", "minio")
ROOT_USER = "minioadmin"
ROOT_PASSWORD = "password-of-root"

Json = dict[str, typing.Any]


def skip_without(*programs: str) -> None:
    """Ends the process with the code that ctest takes for a skipped test."""
    for program in programs:
        if not os.access(program, os.X_OK):
            print(f"skipped: {program} is missing; tools/venv installs it if micromamba is there")
            sys.exit(77)


def clean_environment() -> dict[str, str]:
    """Without variables that would configure a server or a client, or send requests to a proxy."""
    return {name: value for name, value in os.environ.items()
            if not name.startswith(("AWS_", "MC_", "MINIO_", "DRUMLIN_")) and not name.lower().endswith("_proxy")}


class Mc:
    """mc with a configuration directory of its own."""

    def __init__(self, directory: pathlib.Path) -> None:
        self.command = [MC, "--config-dir", str(directory), "--no-color"]
        self.environment = clean_environment()

    def alias(self, name: str, url: str, access_key: str, secret_key: str) -> None:
        self.json("alias", "set", "--api", "s3v4", name, url, access_key, secret_key)

    def run(self, *arguments: str, cwd: pathlib.Path | None = None) -> subprocess.CompletedProcess[str]:
        return subprocess.run([*self.command, *arguments], env=self.environment, cwd=cwd, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=60, check=False)

    def json(self, *arguments: str, cwd: pathlib.Path | None = None) -> list[Json]:
        """The messages of a command that must succeed."""
        done = self.run("--json", *arguments, cwd=cwd)
        if done.returncode != 0:
            raise AssertionError(f"mc {' '.join(arguments)} failed: {done.stdout}{done.stderr}")
        return [json.loads(line) for line in done.stdout.splitlines() if line]


class Server:
    """`PROGRAM server DIR`, with MinIO's flags and variables. It runs inside `with`, and is the alias `s` of `mc`."""

    def __init__(self, program: str, variables: dict[str, str]) -> None:
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="drumlin-clients-"))
        self.data = self.directory / "data"
        self.port: int = cluster.free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        self.mc = Mc(self.directory / "mc")
        self.command = [program, "server", str(self.data), "--address", f"127.0.0.1:{self.port}",
                        "--console-address", f"127.0.0.1:{self.port + 1}"]
        self.variables = {"HOME": str(self.directory), "MINIO_ROOT_USER": ROOT_USER,
                          "MINIO_ROOT_PASSWORD": ROOT_PASSWORD, **variables}
        self.process: subprocess.Popen[bytes] | None = None

    def __enter__(self) -> typing.Self:
        try:
            self.start()
            self.mc.alias("s", self.url, ROOT_USER, ROOT_PASSWORD)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *unused: object) -> None:
        self.stop()
        shutil.rmtree(self.directory, ignore_errors=True)

    def start(self) -> None:
        with (self.directory / "log").open("ab") as log:
            self.process = subprocess.Popen(self.command, env={**clean_environment(), **self.variables},
                                            cwd=self.directory, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        for _ in range(1200):
            if self.process.poll() is not None:
                break
            if self.is_ready():
                return
            time.sleep(0.05)
        raise AssertionError(f"{self.command[0]} did not get ready:\n{self.log()[-3000:]}")

    def stop(self) -> None:
        if self.process is None:
            return
        self.process.terminate()
        try:
            self.process.wait(30)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        self.process = None

    def is_ready(self) -> bool:
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            direct.open(self.url + "/minio/health/cluster", timeout=5).close()
        except OSError:
            return False
        return True

    def log(self) -> str:
        return (self.directory / "log").read_text(errors="replace")

    def s3(self, access_key: str = ROOT_USER, secret_key: str = ROOT_PASSWORD) -> typing.Any:
        """A boto3 client."""
        return new_client("s3", endpoint_url=self.url, region_name=REGION, aws_access_key_id=access_key,
                          aws_secret_access_key=secret_key,
                          config=botocore.config.Config(retries={"total_max_attempts": 3, "mode": "standard"},
                                                        s3={"addressing_style": "path"}))

    def environment(self, access_key: str = ROOT_USER, secret_key: str = ROOT_PASSWORD) -> dict[str, str]:
        """Of a child process that is an AWS client."""
        return {**clean_environment(), "AWS_ACCESS_KEY_ID": access_key, "AWS_SECRET_ACCESS_KEY": secret_key,
                "AWS_DEFAULT_REGION": REGION, "AWS_CONFIG_FILE": "/dev/null", "AWS_EC2_METADATA_DISABLED": "true",
                "AWS_SHARED_CREDENTIALS_FILE": "/dev/null", "AWS_ENDPOINT_URL": self.url}


class Minio(Server):
    def __init__(self, variables: dict[str, str] | None = None) -> None:
        # Without MINIO_CI_CD it refuses a directory on the root file system.
        super().__init__(MINIO, {"MINIO_UPDATE": "off", "MINIO_BROWSER": "off", "MINIO_CI_CD": "on",
                                 **(variables or {})})


class DrumlinAsMinio(Server):
    def __init__(self, variables: dict[str, str] | None = None) -> None:
        super().__init__(BINARY, variables or {})
