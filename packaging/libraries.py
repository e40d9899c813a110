"""Which libraries a portable program contains: their licences, and a list of their versions in CycloneDX."""

import dataclasses
import json
import re
import urllib.parse
from pathlib import Path

import release

LIST = "libraries.cdx.json"
# Licences that ask for no notice in a compiled program: of the compiler's libraries, Valgrind's headers and Boost.
NO_NOTICE = re.compile(r"gcc(-\d+(-cross)?)?|valgrind|boost.*")
# The program has no code of these but what their headers define as the interface to the system.
ONLY_INTERFACES = {"glibc", "linux", "cross-toolchain-base"}


@dataclasses.dataclass(frozen=True)
class Library:
    """A source package of Debian, by whose name and version security advisories go."""

    name: str
    version: str
    licence: Path
    is_debians: bool = True

    def purl(self) -> str:
        name, version = urllib.parse.quote(self.name), urllib.parse.quote(self.version, safe=":")
        return f"pkg:deb/debian/{name}@{version}?arch=source" if self.is_debians else f"pkg:generic/{name}@{version}"


def installed_packages_of(program: str) -> set[str]:
    """Those whose headers its objects include, and those that it is linked or embedded from."""
    inputs = release.output("ninja", "-C", release.BUILD, "-t", "inputs", program).splitlines()
    objects = [name for name in inputs if name.endswith(".o")]
    archives = {name for name in inputs if re.fullmatch(r"/usr/lib/.*\.a", name)}
    dependencies = release.output("ninja", "-C", release.BUILD, "-t", "deps", *objects)
    headers = set(re.findall(r"^ +(/usr/(?!local/)\S+)$", dependencies, re.MULTILINE))
    if not archives or not headers:
        raise release.ReleaseError(f"ninja does not say what {program} was built from")
    embedded = {name for name in inputs if name.startswith("/usr/share/nodejs/")}  # the console's library
    if not embedded:
        raise release.ReleaseError("ninja does not say what the console was built from")
    owners = release.output("dpkg-query", "--search", *sorted(headers | archives | embedded)).splitlines()
    return {line.partition(": ")[0].split(",")[0] for line in owners}


def libraries_of(program: str) -> list[Library]:
    found = {}
    listed = release.output("dpkg-query", "--show", "--showformat=${Package} ${source:Package} ${source:Version}\n",
                            *sorted(installed_packages_of(program)))
    for package, name, version in map(str.split, listed.splitlines()):
        found[name] = Library(name, version, Path("/usr/share/doc") / package / "copyright")
    # Of a library that the build has compiled itself, the installed package has given only headers.
    portable = release.BUILD / "portable"
    for name, version in map(str.split, (portable / "sources.txt").read_text(encoding="utf-8").splitlines()):
        found[name] = Library(name, version, portable / name / "copyright")
    if not any(name.startswith("gcc-") for name in found):  # the compiler, whose C++ library it has, is not Debian's
        found["gcc"] = Library("gcc", release.output(release.tool("g++"), "-dumpfullversion"), Path(), is_debians=False)
    return [found[name] for name in sorted(found.keys() - ONLY_INTERFACES)]


def notices(libraries: list[Library]) -> str:
    parts = [f"Drumlin {release.version()} is under the Apache License 2.0; on Debian: "
             "/usr/share/common-licenses/Apache-2.0.\nThe program contains parts of the libraries below.\n"]
    for library in libraries:
        if NO_NOTICE.fullmatch(library.name):
            continue
        if not library.licence.is_file():
            raise release.ReleaseError(f"{library.licence} is not there, and its licence has to come with the program; "
                                       "is this system without /usr/share/doc?")
        text = library.licence.read_text(encoding="utf-8", errors="replace")
        parts.append(f"\n{'=' * 100}\n{library.name}\n\n{text}")
    return "".join(parts)


def bill_of_materials(program: str, libraries: list[Library]) -> dict[str, object]:
    """Without the optional serial number, which would differ between two builds of one commit."""
    return {
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "version": 1,
        "metadata": {
            "timestamp": release.moment(),
            "component": {"type": "application", "bom-ref": program, "name": program, "version": release.version(),
                          "licenses": [{"license": {"id": "Apache-2.0"}}]},
        },
        "components": [{"type": "library", "bom-ref": each.name, "name": each.name, "version": each.version,
                        "purl": each.purl()} for each in libraries],
        "dependencies": [{"ref": program, "dependsOn": [each.name for each in libraries]}],
    }


def describe(program: str) -> Path:
    """Writes `copyright` and LIST of a program that release.build() has made. Returns their folder."""
    folder = release.BUILD / "libraries" / program
    folder.mkdir(parents=True, exist_ok=True)
    libraries = libraries_of(program)
    (folder / "copyright").write_text(notices(libraries), encoding="utf-8")
    (folder / LIST).write_text(json.dumps(bill_of_materials(program, libraries), indent=2) + "\n", encoding="utf-8")
    return folder
