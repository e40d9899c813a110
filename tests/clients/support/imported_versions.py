"""Requests that give a version its id and date, as MinIO's replication does."""

import datetime
import uuid
from typing import Any

DATE = "x-amz-drumlin-source-modified"
ID = "x-amz-drumlin-source-version-id"
IDS = [str(uuid.UUID(int=9 - number)) for number in range(4)] + ["3HL4kqtJlcpXroDTDmJ.rmSpXd3dIbr_"]


def send(call: Any, date: datetime.datetime | str | None, version: str | None = None, **parameters: Any) -> Any:
    text = date.isoformat() if isinstance(date, datetime.datetime) else date
    headers = {name: value for name, value in ((DATE, text), (ID, version)) if value} | parameters.pop("Headers", {})

    def add(params: dict[str, Any], **unused: Any) -> None:
        params["headers"].update(headers)

    events = call.__self__.meta.events
    events.register("before-call.s3", add)
    try:
        return call(**parameters)
    finally:
        events.unregister("before-call.s3", add)
