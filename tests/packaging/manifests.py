"""The Kubernetes objects of packaging/kubernetes, and those that helm renders from packaging/helm/drumlin."""

import os
import subprocess
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import-untyped]

ROOT = Path(__file__).resolve().parent.parent.parent
CHART = ROOT / "packaging" / "helm" / "drumlin"
HELM = ROOT / "build" / "venv" / "helm" / "bin" / "helm"

Manifests = dict[tuple[str, str], Any]  # by kind and name


def install_helm() -> str:
    """Gets helm, once. Returns why it cannot be had, or nothing."""
    subprocess.run([ROOT / "tools" / "venv", "--helm"], check=True)
    return "" if HELM.exists() else "there is no helm; tools/venv --helm installs it if micromamba is there"


def helm(*words: str) -> subprocess.CompletedProcess[str]:
    """Runs it without access to the user's Kubernetes cluster."""
    return subprocess.run([str(HELM), *words], capture_output=True, text=True, check=False,
                          env={**os.environ, "KUBECONFIG": os.devnull})


def parse(text: str) -> Manifests:
    return {(each["kind"], each["metadata"]["name"]): each for each in yaml.safe_load_all(text) if each}


def plain() -> Manifests:
    paths = (ROOT / "packaging" / "kubernetes").iterdir()
    return parse("\n---\n".join(path.read_text(encoding="utf-8") for path in paths))


def chart(*values: str, release: str = "drumlin", flags: tuple[str, ...] = ()) -> Manifests:
    """Each value is NAME=VALUE, as for --set. Raises ValueError with the message of a refusal."""
    done = helm("template", release, str(CHART), *flags, *(f"--set={value}" for value in values))
    if done.returncode != 0:
        raise ValueError(done.stderr)
    return parse(done.stdout)


def pod(there: Manifests, name: str = "drumlin") -> Any:
    return there["StatefulSet", name]["spec"]["template"]["spec"]


def config(there: Manifests, name: str = "drumlin") -> str:
    """The file that the pods mount."""
    return str(there["ConfigMap", pod(there, name)["volumes"][0]["configMap"]["name"]]["data"]["drumlin.toml"])
