"""Finds the mutation sites in the functions of C++ files, with libclang.

    drop    an expression statement, DRUMLIN_TRY, break, continue, or a return that the function can do without
    negate  the condition of if, while, do, for or ?:, or else each of its operands; any operand of && and ||
    bound   < and <= are exchanged, and > and >=; the 1 of `+ 1` and `- 1` becomes 0
    sync    sync(), sync_dir(), sync_log() or flush() of a disk or key-value store only returns OK;
            write_and_sync() only writes

Code is left out only if by construction it cannot change what the product promises:

- calls of the log and of metrics (src/observe), of probes, buggify(), reserve() and the simulator's ReplicaObserver,
  with their arguments;
- DRUMLIN_CHECK and its relatives, and src/shard/invariants, which has nothing else;
- branches that only buggify() enters;
- branches and loops with nothing but the above, and their conditions unless these may have an effect.

A switch at run time cannot change declarations and constant expressions, so these have no sites either.
"""

from __future__ import annotations

import collections
import ctypes
import dataclasses
import pathlib
import re
import sys
from collections.abc import Iterator, Sequence

sys.path.append("/usr/lib/python3/dist-packages")  # python3-clang-22, for interpreters other than Debian's
import cxx
import mutant_sites
from clang import cindex
from clang.cindex import CursorKind as Kind
from mutant_sites import Site

_INSTRUMENTS = {"probe", "set_probes", "buggify", "reserve"}
_INSTRUMENT_FOLDERS = ("src/observe/", "src/shard/invariants/")
_OBSERVER = "ReplicaObserver"
_SYNCS = {"sync", "sync_dir", "sync_log", "flush", "write_and_sync"}
_SYNC_FOLDERS = ("src/runtime/", "src/kv/")

_FUNCTIONS = {Kind.FUNCTION_DECL, Kind.CXX_METHOD, Kind.CONSTRUCTOR, Kind.DESTRUCTOR, Kind.CONVERSION_FUNCTION,
              Kind.FUNCTION_TEMPLATE}
_CLASSES = {Kind.CLASS_DECL, Kind.STRUCT_DECL, Kind.CLASS_TEMPLATE}
_CONTROLS = {Kind.IF_STMT, Kind.WHILE_STMT, Kind.FOR_STMT, Kind.CXX_FOR_RANGE_STMT, Kind.SWITCH_STMT, Kind.DO_STMT}
_MACRO = re.compile(r"DRUMLIN_\w+")
_CHECK = re.compile(r"DRUMLIN_(?:CHECK|UNREACHABLE)")
_CONSTANT = re.compile(r"(?:static\s+)?constexpr\b|static_assert\b|using\b")
_ENDLESS = re.compile(r"for \(;;\)|while \(true\)")
_READING_OPERATOR = re.compile(r"operator(?:[=!<>]=|<=>|[-+*/<>!]|->| bool)")


class ParseError(Exception):
    pass


def _offset(location: cindex.SourceLocation) -> int:
    """In a macro's argument: where it is written. In a macro's body: where the macro's name is."""
    offset = ctypes.c_uint()
    cindex.conf.lib.clang_getFileLocation(location, None, None, None, ctypes.byref(offset))
    return offset.value


class _Node:
    """A cursor with its extent and children, which are costly to ask for twice."""

    def __init__(self, cursor: cindex.Cursor) -> None:
        self.cursor, self.kind = cursor, _kind(cursor)
        self.start, self.end = _offset(cursor.extent.start), _offset(cursor.extent.end)
        self.children = [_Node(child) for child in cursor.get_children()]

    def walk(self) -> Iterator[_Node]:
        yield self
        for child in self.children:
            yield from child.walk()

    def bare(self) -> _Node:
        """Without parentheses and implicit conversions."""
        wraps = self.kind in (Kind.UNEXPOSED_EXPR, Kind.PAREN_EXPR) and len(self.children) == 1
        return self.children[0].bare() if wraps else self

    def callee(self) -> cindex.Cursor | None:
        if self.kind != Kind.CALL_EXPR:
            return None
        if self.cursor.referenced is not None or not self.children:
            return self.cursor.referenced
        return self.children[0].cursor.referenced  # in a template


def _kind(cursor: cindex.Cursor) -> Kind:
    try:
        return cursor.kind
    except ValueError:  # the bindings lack some kinds of C++20
        return Kind.UNEXPOSED_EXPR


def _declared_in(cursor: cindex.Cursor, folders: Sequence[str]) -> bool:
    file = cursor.location.file
    return file is not None and any(folder in file.name for folder in folders)


def _is_instrument(node: _Node) -> bool:
    callee = node.callee()
    if callee is None or _kind(callee) == Kind.CONSTRUCTOR:
        return False
    owner = callee.semantic_parent
    return (callee.spelling in _INSTRUMENTS or _declared_in(callee, _INSTRUMENT_FOLDERS)
            or (owner is not None and owner.spelling == _OBSERVER))


def _only_reads(node: _Node) -> bool:
    """False if in doubt."""
    callee = node.callee()
    if callee is None:
        return node.kind not in (Kind.CALL_EXPR, Kind.LAMBDA_EXPR, Kind.COMPOUND_ASSIGNMENT_OPERATOR)
    return (_kind(callee) == Kind.CONSTRUCTOR or callee.is_const_method()
            or _READING_OPERATOR.fullmatch(callee.spelling) is not None)


@dataclasses.dataclass(frozen=True)
class _Place:
    """What surrounds a node."""

    function: str
    signature: str
    guard: str = ""  # the head of the innermost branch or loop
    last: _Node | None = None  # the last statement of the function or lambda


class _File:
    def __init__(self, path: str, text: str) -> None:
        self.path, self.text, self.code = path, text, cxx.mask(text)
        self.sites: dict[tuple[str, int, int], Site] = {}
        self.repeats: collections.Counter[tuple[str, ...]] = collections.Counter()

    def function(self, cursor: cindex.Cursor) -> None:
        names, owner = [cursor.spelling], cursor.semantic_parent
        while _kind(owner) in _CLASSES:
            names.insert(0, owner.spelling)
            owner = owner.semantic_parent
        self.body(_Node(cursor), _Place("::".join(names), cursor.displayname))

    def body(self, node: _Node, place: _Place) -> None:
        """Of a function or lambda, with its member initializers or captures."""
        if _CONSTANT.match(self.code, node.start):
            return
        for child in node.children:
            if child.kind == Kind.COMPOUND_STMT and child.children:
                self.statement(child, dataclasses.replace(place, last=child.children[-1]))
            elif child.kind.is_expression():
                self.expression(child, place)

    def statement(self, node: _Node, place: _Place) -> None:
        if self.is_inert(node):
            return
        if self.is_droppable(node, place):
            self.add("statement", node.start, self.code.index(";", node.end) + 1, "{}", place)
        if _MACRO.match(self.code, node.start):
            self.expression(node, place)
        elif node.kind == Kind.COMPOUND_STMT:
            for child in node.children:
                self.statement(child, place)
        elif node.kind in (Kind.CASE_STMT, Kind.DEFAULT_STMT, Kind.UNEXPOSED_STMT) and node.children:
            self.statement(node.children[-1], place)
        elif node.kind in _CONTROLS:
            self.control(node, place)
        else:
            self.expression(node, place)

    def control(self, node: _Node, place: _Place) -> None:
        head, branches = self.parts(node)
        if self.code.startswith("if constexpr", node.start):
            head = []
        elif node.kind == Kind.IF_STMT and head and self.needs_buggify(head[-1]):
            head, branches = [], branches[1:]
        for part in head:
            if self.is_condition(node, part):
                self.condition(part, place)
            self.expression(part, place)
        guard = self.text[head[0].start:head[-1].end] if head else ""
        for branch in branches:
            self.statement(branch, dataclasses.replace(place, guard=guard))

    def expression(self, node: _Node, place: _Place) -> None:
        if node.kind == Kind.LAMBDA_EXPR or node.kind in _FUNCTIONS:
            self.body(node, place)
            return
        if _CONSTANT.match(self.code, node.start) or _CHECK.match(self.code, node.start):
            return
        children = node.children
        if _is_instrument(node):
            # Production uses the second argument of buggify().
            children = children[2:3] if node.cursor.spelling == "buggify" else []
        elif node.kind == Kind.VAR_DECL:
            # Before the name are the arguments of templates.
            children = [child for child in children if child.end > _offset(node.cursor.location)]
        elif self.is_written(node):
            self.operation(node, place)
        for child in children:
            self.expression(child, place)

    def operation(self, node: _Node, place: _Place) -> None:
        if node.kind == Kind.CONDITIONAL_OPERATOR:
            self.condition(node.children[0], place)
        elif (replacement := self.without_sync(node)) is not None:
            self.add("sync", node.start, node.end, replacement, place)
        elif binary := self.binary(node):
            left, sign, right = binary
            if sign in ("&&", "||"):
                self.condition(left, place)
                self.condition(right, place)
            elif sign in mutant_sites.COMPARISONS:
                at = self.code.index(sign, left.end)
                shifted = mutant_sites.COMPARISONS[sign][0]
                replacement = self.text[node.start:at] + shifted + self.text[at + len(sign):node.end]
                self.add("comparison", node.start, node.end, replacement, place, at)
            elif sign in ("+", "-") and self.source(right) in ("1", "1U"):
                self.add("one", right.start, right.end, "0", dataclasses.replace(place, guard=self.source(node)))

    def condition(self, node: _Node, place: _Place) -> None:
        inner = node.bare()
        while inner.kind == Kind.UNARY_OPERATOR and self.code[inner.start] == "!":
            inner = inner.children[0].bare()
        binary = self.binary(inner)
        if _is_instrument(inner) or not self.is_written(node):
            return
        if binary and (binary[1] in ("&&", "||") or _OBSERVER in binary[0].cursor.type.spelling):
            return
        self.add("condition", node.start, node.end, f"!({self.source(node)})", place)

    def add(self, kind: str, start: int, end: int, replacement: str, place: _Place, sign: int = 0) -> None:
        if (kind, start, end) in self.sites:  # libclang shows some expressions twice
            return
        identity = (place.signature, "".join(place.guard.split()), "".join(self.text[start:end].split()))
        key = (place.function, kind, *identity)
        self.repeats[key] += 1
        name = mutant_sites.name_of(self.path, place.function, kind, [*identity, str(self.repeats[key])])
        self.sites[kind, start, end] = Site(name, self.path, kind, start, end, replacement, sign)

    def source(self, node: _Node) -> str:
        return self.text[node.start:node.end]

    def follows(self, node: _Node) -> str:
        return self.code[node.end:node.end + 200].lstrip()[:1]

    def is_written(self, node: _Node) -> bool:
        """False if a macro's body has a part of the node."""
        code = self.code[node.start:node.end]
        return node.start < node.end and not _MACRO.match(code) and code.count("(") == code.count(")")

    def binary(self, node: _Node) -> tuple[_Node, str, _Node] | None:
        """Operands and sign of a built-in, overloaded or rewritten operator."""
        if node.kind not in (Kind.BINARY_OPERATOR, Kind.CALL_EXPR):
            return None
        left = next((child for child in node.children if child.start == node.start and child.end < node.end), None)
        right = next((child for child in node.children if child.end == node.end and child.start > node.start), None)
        return (left, self.code[left.end:right.start].strip(), right) if left and right else None

    def parts(self, node: _Node) -> tuple[list[_Node], list[_Node]]:
        """The children of a branch or loop that are in its parentheses, and those that it controls."""
        if node.kind == Kind.DO_STMT:
            return node.children[1:], node.children[:1]
        depth, close = 1, self.code.index("(", node.start)
        while depth > 0:
            close += 1
            depth += {"(": 1, ")": -1}.get(self.code[close], 0)
        return ([child for child in node.children if child.start < close],
                [child for child in node.children if child.start > close])

    def is_condition(self, control: _Node, part: _Node) -> bool:
        if not part.kind.is_expression():
            return False
        if control.kind == Kind.FOR_STMT:
            return self.follows(part) == ";" and self.code[control.start:part.start].rstrip().endswith(";")
        return control.kind in (Kind.IF_STMT, Kind.WHILE_STMT, Kind.DO_STMT) and self.follows(part) == ")"

    def needs_buggify(self, condition: _Node) -> bool:
        node = condition.bare()
        if (binary := self.binary(node)) and binary[1] == "&&":
            return self.needs_buggify(binary[0]) or self.needs_buggify(binary[2])
        return _is_instrument(node) and node.cursor.spelling == "buggify"

    def is_inert(self, node: _Node) -> bool:
        """Whether the statement only checks, logs or counts."""
        if _MACRO.match(self.code, node.start):
            return _CHECK.match(self.code, node.start) is not None
        if node.kind == Kind.COMPOUND_STMT:
            return bool(node.children) and all(map(self.is_inert, node.children))
        if node.kind in _CONTROLS:
            head, branches = self.parts(node)
            return (all(map(self.is_inert, branches)) and all(_only_reads(n) for part in head for n in part.walk())
                    and not any(re.search(r"\+\+|--| = ", self.source(part)) for part in head))
        if node.bare().kind == Kind.CONDITIONAL_OPERATOR:
            return all(map(self.is_inert, node.bare().children[1:]))
        return _is_instrument(node.bare())

    def is_droppable(self, node: _Node, place: _Place) -> bool:
        if self.follows(node) != ";":
            return False
        if self.code.startswith("DRUMLIN_TRY(", node.start):
            argument = (node.start + len("DRUMLIN_TRY("), node.end - 1)
            # Dropping a sync is the operator `sync`.
            return not any((n.start, n.end) == argument and self.without_sync(n) == "::drumlin::Status()"
                           for n in node.walk())
        if node.kind == Kind.RETURN_STMT and place.last is not None and place.last is not node:
            # A function that returns a value must not run past its end.
            return (not node.children or node.end <= place.last.start
                    or _ENDLESS.match(self.code, place.last.start) is not None)
        return self.is_written(node) and (node.kind.is_expression()
                                          or node.kind in (Kind.BREAK_STMT, Kind.CONTINUE_STMT))

    def without_sync(self, node: _Node) -> str | None:
        callee = node.callee()
        if callee is None or callee.spelling not in _SYNCS or not _declared_in(callee, _SYNC_FOLDERS):
            return None
        if callee.spelling == "write_and_sync":
            return self.source(node).replace("write_and_sync", "write_at")
        return "::drumlin::Status()"


def _functions(scope: cindex.Cursor, files: dict[str, _File]) -> Iterator[tuple[_File, cindex.Cursor]]:
    for cursor in scope.get_children():
        file = files.get(cursor.location.file.name) if cursor.location.file else None
        if file is not None and _kind(cursor) in _FUNCTIONS and cursor.is_definition():
            yield file, cursor
        elif file is not None and _kind(cursor) in {Kind.NAMESPACE, *_CLASSES}:
            yield from _functions(cursor, files)


def find(root: pathlib.Path, paths: Sequence[str], flags: Sequence[str]) -> dict[str, list[Site]]:
    """The files are parsed as one batch, so they must belong to one room."""
    files = {str(root / path): _File(path, mutant_sites.read(root / path)) for path in paths}
    batch = "".join(f'#include "{name}"\n' for name in files)
    unit = cindex.Index.create().parse("batch.cpp", [*flags, "-w"], [("batch.cpp", batch)])
    for finding in unit.diagnostics:
        if finding.severity >= cindex.Diagnostic.Error:
            raise ParseError(str(finding))
    for file, cursor in _functions(unit.cursor, files):
        if not file.path.startswith(_INSTRUMENT_FOLDERS):
            file.function(cursor)
    return {file.path: list(file.sites.values()) for file in files.values()}
