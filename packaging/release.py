"""What tools/package and tools/image share: the build, its tree of installed files, and archives that depend on
nothing but their contents."""

import gzip
import hashlib
import io
import os
import re
import shutil
import subprocess
import sys
import tarfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
BUILD = ROOT / "build" / "package"
OLDEST_GLIBC = 36  # 2.36, of Debian 12


class ReleaseError(Exception):
    """Something for the person at the terminal, in one sentence."""


def say(text: str) -> None:
    print(f"== {text}", file=sys.stderr, flush=True)


def output(*command: str | Path) -> str:
    """Standard output of a command that has to succeed."""
    try:
        done = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False, cwd=ROOT)
    except OSError as error:
        raise ReleaseError(f"cannot run {command[0]}: {error.strerror}") from error
    if done.returncode != 0:
        raise ReleaseError(f"{command[0]} failed, see above")
    return done.stdout.strip()


def run(*command: str | Path, environment: dict[str, str] | None = None, cwd: Path = ROOT) -> None:
    """A command whose output the user sees, on standard error: standard output is for results."""
    try:
        done = subprocess.run(command, stdout=sys.stderr, check=False, cwd=cwd,
                              env={**os.environ, **(environment or {})})
    except OSError as error:
        raise ReleaseError(f"cannot run {command[0]}: {error.strerror}") from error
    if done.returncode != 0:
        raise ReleaseError(f"{command[0]} failed, see above")


def version() -> str:
    found = re.search(r"project\(drumlin VERSION ([0-9.]+)", (ROOT / "CMakeLists.txt").read_text(encoding="utf-8"))
    if found is None:
        raise ReleaseError("CMakeLists.txt names no version")
    return found.group(1)


def architecture() -> str:
    """Of the programs, as Debian, Go and OCI call it: amd64, arm64. Debian's tools obey the same variable."""
    return os.environ.get("DEB_HOST_ARCH") or output("dpkg", "--print-architecture")


def cross_processor() -> str | None:
    """The programs' processor as `uname -m` calls it, if that is not this machine's."""
    if architecture() == output("dpkg", "--print-architecture"):
        return None
    if architecture() != "arm64" or shutil.which("aarch64-linux-gnu-g++") is None:
        raise ReleaseError(f"this machine cannot compile for DEB_HOST_ARCH={architecture()}; unset that variable, or "
                           "run tools/platform arm64, which installs what is needed")
    return "aarch64"


def tool(name: str) -> str:
    """A compiler or another program of binutils, for architecture()."""
    processor = cross_processor()
    return name if processor is None else f"{processor}-linux-gnu-{name}"


def in_git() -> bool:
    return (ROOT / ".git").exists()


def commit() -> str:
    return output("git", "rev-parse", "HEAD") if in_git() else os.environ.get("DRUMLIN_COMMIT", "")


def epoch() -> int:
    """The time that all files get: SOURCE_DATE_EPOCH, else that of the commit."""
    given = os.environ.get("SOURCE_DATE_EPOCH", "")
    if given:
        if not given.isdigit():
            raise ReleaseError(f"SOURCE_DATE_EPOCH is {given!r}, not a number of seconds since 1970")
        return int(given)
    if not in_git():
        raise ReleaseError("this tree is no git repository: set SOURCE_DATE_EPOCH to the time that files should get")
    return int(output("git", "log", "-1", "--format=%ct"))


def moment() -> str:
    """epoch() as RFC 3339."""
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(epoch()))


def build(simulator: bool = False) -> None:
    """The portable daemon, in BUILD. Always compiled in the same batches: the bytes depend on them."""
    epoch()  # an error before the long part
    target = []
    if processor := cross_processor():
        target = ["-DCMAKE_SYSTEM_NAME=Linux", f"-DCMAKE_SYSTEM_PROCESSOR={processor}",
                  f"-DCMAKE_C_COMPILER={tool('gcc')}", f"-DCMAKE_CXX_COMPILER={tool('g++')}",
                  f"-DCMAKE_CROSSCOMPILING_EMULATOR=qemu-{processor}",
                  f"-DCPACK_DEBIAN_PACKAGE_ARCHITECTURE={architecture()}"]
    else:
        run(ROOT / "tools" / "deps")
    say(f"build {version()} in {BUILD.relative_to(ROOT)}")
    programs = ["drumlin", "drumlin-sim"] if simulator else ["drumlin"]
    # No build id: it is a hash over the debug information too, which names folders and is stripped later.
    run("cmake", "--preset", "release", "-B", BUILD, "-DDRUMLIN_UNITY=ON", "-DDRUMLIN_PORTABLE=ON",
        "-DDRUMLIN_TESTS=OFF", "-DDRUMLIN_SIMULATOR=ON", "-DCMAKE_EXE_LINKER_FLAGS=-Wl,--build-id=none",
        "-DCMAKE_SKIP_INSTALL_ALL_DEPENDENCY=ON", "--log-level=WARNING", *target)
    run("cmake", "--build", BUILD, "--target", *programs)
    for program in programs:
        check_portable(BUILD / "bin" / program)


def check_portable(binary: Path) -> None:
    foreign = [name for name in needed_libraries(binary) if not re.match(r"(libc|libm|ld-linux.*)\.so\.", name)]
    if foreign:
        raise ReleaseError(f"{binary.name} needs {', '.join(foreign)}, and a portable program only libc and libm; "
                           f"remove {BUILD} if it was configured otherwise")
    newest = max(map(int, re.findall(r"Name: GLIBC_2\.(\d+)", output("readelf", "--version-info", binary))))
    if newest > OLDEST_GLIBC:
        raise ReleaseError(f"{binary.name} needs glibc 2.{newest}, and releases must run with 2.{OLDEST_GLIBC}; "
                           "build them on Debian 12")


def needed_libraries(binary: Path) -> list[str]:
    return re.findall(r"\(NEEDED\).*\[(.*)\]", output("readelf", "--dynamic", binary))


def install(tree: Path) -> None:
    """The installed files, stripped, as they are in the package: TREE/usr/bin/drumlin and so on."""
    shutil.rmtree(tree, ignore_errors=True)
    run("cmake", "--install", BUILD, "--prefix", "/usr", "--strip",
        environment={"DESTDIR": str(tree), "SOURCE_DATE_EPOCH": str(epoch())})


class Archive:
    """A tar whose entries have no owner, time or order but those given here."""

    def __init__(self) -> None:
        self._buffer = io.BytesIO()
        self._tar = tarfile.TarFile(fileobj=self._buffer, mode="w", format=tarfile.GNU_FORMAT)
        self._time = epoch()

    def _entry(self, name: str, mode: int, owner: int) -> tarfile.TarInfo:
        entry = tarfile.TarInfo(name)
        entry.mode, entry.uid, entry.gid, entry.mtime = mode, owner, owner, self._time
        return entry

    def directory(self, name: str, mode: int = 0o755, owner: int = 0) -> None:
        entry = self._entry(name, mode, owner)
        entry.type = tarfile.DIRTYPE
        self._tar.addfile(entry)

    def file(self, name: str, content: bytes, mode: int = 0o644) -> None:
        entry = self._entry(name, mode, 0)
        entry.size = len(content)
        self._tar.addfile(entry, io.BytesIO(content))

    def finish(self) -> bytes:
        self._tar.close()
        return self._buffer.getvalue()


def extract(archive: bytes, directory: Path) -> None:
    """For root: owners and modes are those of the archive."""
    if subprocess.run(["tar", "-xp", "--numeric-owner", "-C", directory], input=archive, check=False).returncode != 0:
        raise ReleaseError(f"tar could not write all of {directory}, see above")


def compress(content: bytes) -> bytes:
    return gzip.compress(content, compresslevel=9, mtime=0)


def make_directory(path: Path) -> None:
    """Call this before the build: nobody wants to wait for the error."""
    try:
        path.mkdir(parents=True, exist_ok=True)
    except (FileExistsError, NotADirectoryError) as error:
        raise ReleaseError(f"{path} is no directory and cannot become one; choose another --out") from error


def replace(path: Path, content: bytes) -> None:
    """All or nothing: a file that is there is complete."""
    temporary = path.with_name(path.name + ".new")
    temporary.write_bytes(content)
    temporary.replace(path)


def report(*paths: Path) -> None:
    """What was made, on standard output: SHA-256, size, path."""
    for path in paths:
        content = path.read_bytes()
        print(f"{hashlib.sha256(content).hexdigest()}  {len(content) / 1e6:6.2f} MB  {path}")
