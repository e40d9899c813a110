"""For the tests of health: probes, conditions and `drumlin admin doctor`."""

import http.client
import json
import urllib.error
import urllib.request

from support.files import WithFiles
from support.world import cluster

from growing import Json, admin, wait_until  # isort: skip


def probe(node: cluster.Node, path: str) -> tuple[int, str]:
    """Status and body, without credentials. 0: the node does not answer."""
    url = (node.s3 if path.startswith("/minio/") else node.api) + path
    try:
        with urllib.request.urlopen(url, timeout=30, context=node.cluster.trust()) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        with error:
            return error.code, error.read().decode()
    except (OSError, http.client.HTTPException) as error:
        return 0, str(error)


def conditions(node: cluster.Node, command: str = "status") -> dict[str, Json]:
    """By id; of several with one id, the last."""
    said = admin(node, command, "--json", check=False).stdout
    return {each["id"]: each for each in json.loads(said)["conditions"]} if said else {}


class WithHealth(WithFiles):
    def await_probe(self, node: cluster.Node, path: str, status: int, words: str = "") -> None:
        said = (0, "")

        def holds() -> bool:
            nonlocal said
            said = probe(node, path)
            return said[0] == status and words in said[1]

        try:
            wait_until(f"{path} of node {node.id} answers {status} {words}", holds)
        except AssertionError as error:
            raise AssertionError(f"{error}, but {said}") from error

    def await_healthy(self, node: cluster.Node) -> None:
        def holds() -> bool:
            found = conditions(node, "doctor")
            # The test does not choose how full this machine's disk is.
            return node.ready() and all(each["severity"] == "notice" or name == "disk_nearly_full"
                                        for name, each in found.items())

        try:
            wait_until("the cluster is healthy", holds)
        except AssertionError as error:
            raise AssertionError(f"{error}: {admin(node, 'doctor', check=False).stdout}") from error
