"""The TypeScript types of the API's JSON, against which tsc checks the console.

They follow from the rows of src/schema and the schemas of src/api/openapi. The console asks only its own node, so it
gets every member that this release always writes.
"""

from __future__ import annotations

import json
import pathlib
import re
from collections.abc import Iterator, Mapping
from typing import Any

_ROW = re.compile(r"^ *(?:ANSWER\((?P<answer>\w+)|(?P<kind>MEMBER|ADDED|OPTIONAL)\((?P<type>[^,]+), (?P<name>\w+))",
                  re.MULTILINE)
_OF_CPP = {"bool": "boolean", "std::string": "string", "WallTime": "string", "Strings": "string[]",
           "NodeIds": "number[]", "NumberOrText": "number | string", "CountsByName": "Record<string, number>",
           **dict.fromkeys(["size_t", "int64_t", "uint64_t", "Unsigned64", "double"], "number")}


def _of_cpp(spelling: str) -> str:
    if found := re.fullmatch(r"std::(vector|optional)<(.*)>", spelling):
        return _of_cpp(found[2]) + ("[]" if found[1] == "vector" else " | null")
    return _OF_CPP.get(spelling, spelling)


def _of_rows(text: str) -> Iterator[str]:
    members: dict[str, list[str]] = {}
    answer = ""
    for row in _ROW.finditer(text):
        if answer := row["answer"] or answer:
            members.setdefault(answer, [])
        if row["kind"] == "OPTIONAL":
            present = re.sub(r"^std::optional<(.*)>$", r"\1", row["type"])
            members[answer].append(f"{row['name'].rstrip('_')}?: {_of_cpp(present)}")
        elif row["kind"]:
            members[answer].append(f"{row['name'].rstrip('_')}: {_of_cpp(row['type'])}")
    return (f"export type {name} = {{ {'; '.join(each)} }};" for name, each in members.items())


def _of_schema(schema: Mapping[str, Any]) -> str:
    kind = schema.get("type", "unknown")
    if "$ref" in schema:
        return str(schema["$ref"]).rpartition("/")[2]
    if isinstance(kind, list):
        return " | ".join(_of_schema({**schema, "type": each}) for each in kind)
    if kind == "array":
        return f"({_of_schema(schema['items'])})[]"
    if kind != "object":
        return "number" if kind == "integer" else str(kind)
    members = [f"{json.dumps(name)}{'' if name in schema.get('required', ()) else '?'}: {_of_schema(each)}"
               for name, each in schema.get("properties", {}).items()]
    others = schema.get("additionalProperties")
    of_any_name = f"Record<string, {_of_schema(others) if isinstance(others, dict) else 'unknown'}>"
    return f"{{ {'; '.join(members)} }}" if members else of_any_name


def declarations(root: pathlib.Path) -> str:
    lines = [line for file in sorted(root.glob("src/schema/*.inc")) for line in _of_rows(file.read_text("utf-8"))]
    for file in sorted(root.glob("src/api/openapi/*.json")):
        schemas = json.loads(file.read_text("utf-8")).get("schemas", {})
        lines += [f"export type {name} = {_of_schema(schema)};" for name, schema in schemas.items()]
    return "\n".join(lines) + "\n"


def write(root: pathlib.Path) -> None:
    """To where tests/console/tsconfig.json finds it as api/types.js."""
    file = root / "build" / "console-types" / "api" / "types.d.ts"
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(declarations(root), "utf-8")
