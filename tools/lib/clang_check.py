"""Whether this machine has a clang 22 that can compile Drumlin."""

import shutil
import subprocess


def why_unusable(program: str = "clang++-22") -> str | None:
    """None if the program is there, and its compiler finds a C++ library that is new enough."""
    if shutil.which(program) is None or shutil.which("clang++-22") is None:
        return f"{program} is missing; tools/deps installs it where apt has it"
    # It takes the library of the system's GCC, unless a configuration file names another.
    tried = subprocess.run(["clang++-22", "-std=c++23", "-fsyntax-only", "-x", "c++", "-"],
                           input=b"#include <version>\nstatic_assert(_GLIBCXX_RELEASE >= 16);\n",
                           capture_output=True, check=False)
    if tried.returncode == 0:
        return None
    return "clang 22 does not find the C++ library of GCC 16; name it by --gcc-install-dir in clang's configuration"
