"""Whether this machine has a clang 14 that can compile Drumlin."""

import shutil
import subprocess


def why_unusable(program: str = "clang++-14") -> str | None:
    """None if the program is there, and its compiler can read the system's C++ library."""
    if shutil.which(program) is None or shutil.which("clang++-14") is None:
        return f"{program} is missing; tools/deps installs it where apt has it"
    # Ubuntu 24.04 has clang 14, but also the library of GCC 13.
    tried = subprocess.run(["clang++-14", "-std=c++20", "-fsyntax-only", "-x", "c++", "-"],
                           input=b"#include <chrono>\n", capture_output=True, check=False)
    return None if tried.returncode == 0 else "clang 14 cannot read this system's C++ library"
