"""A work queue: each job is a key, and a consumer group shares the new keys among the workers.

    export DRUMLIN_API=http://127.0.0.1:9001 DRUMLIN_ACCESS_KEY=... DRUMLIN_SECRET_KEY=...
    python3 work_queue.py submit 1 5 oops    # a job is a number of seconds to sleep
    python3 work_queue.py work               # in as many terminals as you like
    python3 work_queue.py failed             # the jobs that failed three times

A job runs at least once: if its worker dies, another gets it when the lease has ended.
"""

import argparse
import base64
import concurrent.futures
import json
import os
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid
from typing import Any

VARIABLES = ("DRUMLIN_API", "DRUMLIN_ACCESS_KEY", "DRUMLIN_SECRET_KEY")
QUEUE = "jobs"
GROUP = "/v1/consumers/workers"


def call(method: str, path: str, body: bytes | None = None, **parameters: object) -> dict[str, Any]:
    keys = f"{os.environ['DRUMLIN_ACCESS_KEY']}:{os.environ['DRUMLIN_SECRET_KEY']}"
    url = os.environ["DRUMLIN_API"] + path + ("?" + urllib.parse.urlencode(parameters) if parameters else "")
    headers = {"Authorization": "Basic " + base64.b64encode(keys.encode()).decode()}
    with urllib.request.urlopen(urllib.request.Request(url, body, headers, method=method), timeout=60) as response:
        answer: dict[str, Any] = json.loads(response.read() or "{}")
        return answer


def run(changes: list[dict[str, Any]]) -> None:
    for change in changes:
        if change["change"] != "written":  # the deletion of a finished job is a change, too
            continue
        print(f"attempt {change['attempt']}: {change['value']}", flush=True)
        time.sleep(float(change["value"]))
        call("DELETE", f"/v1/kv/{QUEUE}/{change['key']}")
        print(f"done: {change['value']}", flush=True)


def extend(lease: int, receipt: dict[str, Any]) -> bool:
    """False if the lease is lost. After another failure it may still last until the next try."""
    try:
        call("POST", f"{GROUP}/extend", lease=f"{lease}s", **receipt)
    except OSError as error:
        return not (isinstance(error, urllib.error.HTTPError) and error.code == 409)
    return True


def work_once(lease: int) -> None:
    page = call("POST", f"{GROUP}/pull", namespace=QUEUE, limit=1, wait="10s", lease=f"{lease}s", values="true",
                format="json")
    receipt: dict[str, Any] = {"namespace": QUEUE, "receipt": page["receipt"]}
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        running = pool.submit(run, page["changes"])
        while concurrent.futures.wait([running], timeout=lease / 3).not_done and extend(lease, receipt):
            pass
    if error := running.exception():
        call("POST", f"{GROUP}/release", delay="1s", error=str(error)[:200], **receipt)
    elif call("POST", f"{GROUP}/ack", **receipt).get("late"):
        print("too late: another worker may have run this job, too", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("command", choices=["submit", "work", "failed"])
    parser.add_argument("jobs", nargs="*")
    parser.add_argument("--lease", type=int, default=30, help="seconds until the job of a dead worker runs again")
    arguments = parser.parse_args()
    if missing := [name for name in VARIABLES if not os.environ.get(name)]:
        parser.error(f"set {', '.join(missing)} in the environment")

    # Both can be repeated. The group must exist before the first job is written.
    call("PUT", f"/v1/kv/{QUEUE}")
    call("PUT", GROUP, namespace=QUEUE, max_attempts=3)

    if arguments.command == "submit":
        for job in arguments.jobs:
            call("PUT", f"/v1/kv/{QUEUE}/{uuid.uuid4()}", job.encode())
    elif arguments.command == "failed":
        page: dict[str, Any] = {"next": ""}
        while "next" in page:
            page = call("GET", f"{GROUP}/undelivered", namespace=QUEUE, values="true", after=page["next"])
            for change in page["changes"]:
                print(f"{change.get('value')}: {change['attempts']} attempts, {change.get('error')}")
    else:
        while True:
            try:
                work_once(arguments.lease)
            except OSError as error:
                if isinstance(error, urllib.error.HTTPError) and error.code < 500:
                    raise
                print(f"{error}; trying again", flush=True)  # a node is down
                time.sleep(1)


if __name__ == "__main__":
    main()
