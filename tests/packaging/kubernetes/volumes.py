"""Stands in for a provisioner of volumes, and for the part of the kubelet that turns a pod's volumes into
directories."""

import base64
import os
import shutil
import tempfile
from pathlib import Path
from typing import Any

import api
import sandbox

Files = dict[str, bytes]


class Missing(Exception):
    """Something that a pod waits for."""


def _give_to_group(directory: Path, group: int) -> None:
    os.chown(directory, -1, group)
    directory.chmod(0o2770)


def _publish(directory: Path, files: Files, mode: int, group: int) -> None:
    """As the kubelet does: each name is a link through `..data`, and one change of that link renews all files."""
    current = directory / "..data"
    former = current.resolve() if current.exists() else None
    if former is not None and files == {file.name: file.read_bytes() for file in former.iterdir()}:
        return
    version = Path(tempfile.mkdtemp(prefix="..", dir=directory))
    version.chmod(0o755)
    for name, content in files.items():
        (version / name).write_bytes(content)
        (version / name).chmod(mode | 0o440)
        os.chown(version / name, -1, group)
    (directory / "..next").symlink_to(version.name)
    (directory / "..next").replace(current)
    for name in files:
        if not (directory / name).is_symlink():
            (directory / name).symlink_to(f"..data/{name}")
    if former is not None:
        shutil.rmtree(former)


class Volumes:
    def __init__(self, client: api.Api) -> None:
        self._api = client
        self._mirrors = {kind: api.Mirror(client, f"/api/v1/{kind}")
                         for kind in ("persistentvolumeclaims", "configmaps", "secrets")}
        self._disks: dict[str, Path] = {}  # by the uid of the claim
        self.exhausted = False

    def close(self) -> None:
        for mirror in self._mirrors.values():
            mirror.close()

    def provision(self) -> None:
        """Makes a volume for each new claim. The real controller binds them."""
        for claim in self._mirrors["persistentvolumeclaims"].all():
            about, spec = claim["metadata"], claim["spec"]
            if about["uid"] in self._disks or self.exhausted:
                continue
            disk = self._disks[about["uid"]] = sandbox.new_directory(about["name"])
            (disk / "lost+found").mkdir()
            self._api.call("POST", "/api/v1/persistentvolumes", {
                "metadata": {"name": about["uid"]},
                "spec": {"capacity": spec["resources"]["requests"], "accessModes": spec["accessModes"],
                         "hostPath": {"path": str(disk)},
                         "claimRef": {field: about[field] for field in ("namespace", "name", "uid")}}})

    def _find(self, kind: str, namespace: str, name: str) -> Any:
        found = self._mirrors[kind].get(namespace, name)
        if found is None:
            raise Missing(f"{kind}/{name}")
        return found

    def disk(self, namespace: str, claim: str) -> Path:
        return self._disks[self._find("persistentvolumeclaims", namespace, claim)["metadata"]["uid"]]

    def secret(self, namespace: str, name: str) -> Files:
        return {key: base64.b64decode(text) for key, text in self._find("secrets", namespace, name)["data"].items()}

    def _files(self, namespace: str, source: Any) -> Files:
        if secret := source.get("secret"):
            files = self.secret(namespace, secret.get("secretName") or secret["name"])
        else:
            texts = self._find("configmaps", namespace, source["configMap"]["name"])["data"]
            files = {name: text.encode() for name, text in texts.items()}
        items = (secret or source["configMap"]).get("items")
        return {item["path"]: files[item["key"]] for item in items} if items else files

    def update(self, pod: Any, directory: Path) -> dict[str, Path]:
        """Makes or renews the pod's volumes below `directory`, and returns them by name. Raises Missing."""
        namespace, group = pod["metadata"]["namespace"], pod["spec"]["securityContext"]["fsGroup"]
        places = {}
        for volume in pod["spec"]["volumes"]:
            claim = volume.get("persistentVolumeClaim")
            place = self.disk(namespace, claim["claimName"]) if claim else directory / volume["name"]
            place.mkdir(exist_ok=True)
            places[volume["name"]] = place
            if claim or "emptyDir" in volume:
                _give_to_group(place, group)
                continue
            kind = volume.get("projected") or volume.get("secret") or volume["configMap"]
            files: Files = {}
            for source in kind.get("sources", [volume]):
                files |= self._files(namespace, source)
            _publish(place, files, kind["defaultMode"], group)
        return places
