"""Becomes a process of a container. The argument is JSON: root, mounts (sources by target), host_name, user, groups,
command and environment. The mounts are in a namespace of this process, and so end with it."""

import ctypes
import json
import os
import socket
import sys

NEW_MOUNTS, NEW_HOST_NAME = 0x20000, 0x4000000  # CLONE_NEWNS, CLONE_NEWUTS
RECURSIVE_BIND = 0x5000  # MS_BIND | MS_REC
LIBC = ctypes.CDLL(None, use_errno=True)


def main() -> None:
    wanted = json.loads(sys.argv[1])
    if LIBC.unshare(NEW_MOUNTS | NEW_HOST_NAME) != 0:
        raise OSError(ctypes.get_errno(), "unshare")
    socket.sethostname(wanted["host_name"])
    os.umask(0o022)
    for path, source in wanted["mounts"].items():
        target = wanted["root"] + path
        os.makedirs(target if os.path.isdir(source) else os.path.dirname(target), exist_ok=True)
        if not os.path.exists(target):
            os.close(os.open(target, os.O_CREAT))
        if LIBC.mount(source.encode(), target.encode(), None, ctypes.c_ulong(RECURSIVE_BIND), None) != 0:
            raise OSError(ctypes.get_errno(), f"mount {source}")
    os.chroot(wanted["root"])
    os.chdir("/data")
    os.setgroups(wanted["groups"])
    os.setgid(wanted["groups"][0])
    os.setuid(wanted["user"])
    os.execve(f"{wanted['environment']['PATH']}/{wanted['command'][0]}", wanted["command"], wanted["environment"])


if __name__ == "__main__":
    main()
