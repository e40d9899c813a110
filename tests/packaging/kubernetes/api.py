"""A client of Kubernetes' API server."""

import contextlib
import http.client
import json
import ssl
import threading
from pathlib import Path
from typing import Any

import sandbox

HOST, PORT = "127.0.0.1", 6443


class Refused(Exception):
    def __init__(self, status: int, text: str) -> None:
        super().__init__(f"{status}: {text}")
        self.status = status


class Api:
    def __init__(self, ca_file: Path, token: str) -> None:
        self._tls = ssl.create_default_context(cafile=ca_file)
        self._token = token

    def connect(self, timeout: float | None) -> contextlib.closing[http.client.HTTPSConnection]:
        return contextlib.closing(http.client.HTTPSConnection(HOST, PORT, context=self._tls, timeout=timeout))

    def send(self, connection: http.client.HTTPSConnection, method: str, path: str,
             body: Any = None) -> http.client.HTTPResponse:
        kind = "application/strategic-merge-patch+json" if method == "PATCH" else "application/json"
        connection.request(method, path, None if body is None else json.dumps(body),
                           {"Authorization": f"Bearer {self._token}", "Content-Type": kind})
        answer = connection.getresponse()
        if answer.status >= 300:
            raise Refused(answer.status, answer.read().decode())
        return answer

    def call(self, method: str, path: str, body: Any = None) -> Any:
        with self.connect(sandbox.TIMEOUT_S) as connection:
            text = self.send(connection, method, path, body).read()
        return json.loads(text) if text.startswith(b"{") else text


class Mirror:
    """The objects of one kind in all namespaces, kept current by a watch until close()."""

    def __init__(self, api: Api, path: str) -> None:
        self._api, self._path = api, path
        self._objects: dict[tuple[str, str], Any] = {}
        self._closed = threading.Event()
        threading.Thread(target=self._follow, daemon=True).start()

    def close(self) -> None:
        self._closed.set()

    def get(self, namespace: str, name: str) -> Any:
        return self._objects.get((namespace, name))

    def all(self) -> list[Any]:
        return list(self._objects.values())

    def _follow(self) -> None:
        # The server may end a watch at any time.
        while not self._closed.wait(0.2):
            with contextlib.suppress(OSError, http.client.HTTPException, Refused):
                self._list_and_watch()

    def _list_and_watch(self) -> None:
        def key(each: Any) -> tuple[str, str]:
            return each["metadata"].get("namespace", ""), each["metadata"]["name"]

        listed = self._api.call("GET", self._path)
        self._objects = {key(each): each for each in listed["items"]}
        path = f"{self._path}?watch=true&resourceVersion={listed['metadata']['resourceVersion']}"
        with self._api.connect(None) as connection:
            for event in map(json.loads, self._api.send(connection, "GET", path)):
                if event["type"] == "ERROR":
                    return
                if event["type"] == "DELETED":
                    self._objects.pop(key(event["object"]), None)
                else:
                    self._objects[key(event["object"])] = event["object"]
