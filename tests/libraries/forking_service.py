"""forking_service.py PORT [FORK] -- a process of python_processes.py.

With FORK, it forks two children, through os.fork() or, like uWSGI, through libc without Python's handlers.
Each process keeps its current setting `v` in the file runs-PID, and rejects V if refuse-V has its ID.
"""
import ctypes
import os
import sys
import threading
from pathlib import Path

import raftkv


def apply(settings: raftkv.Settings) -> None:
    path = Path(f"refuse-{settings['v']}")
    if path.exists() and path.read_text() == str(os.getpid()):
        raise ValueError("refused")
    if Path(f"restart-{settings['v']}").exists():
        raise raftkv.RestartRequired


def fork(kind: str) -> int:
    if kind == "os":
        return os.fork()
    threading.Event().wait(0.1)  # no other thread may be waiting for the interpreter's lock
    return int(ctypes.PyDLL(None).fork())


instance = raftkv.start("shop", port=int(sys.argv[1]), apply=apply, ttl=3, restart=lambda: os._exit(7),
                        tags=os.environ.get("TAGS", "").split())
for kind in sys.argv[2:] * 2:
    if not fork(kind):
        break
while not Path(f"exit-{os.getpid()}").exists():
    Path(f"next-{os.getpid()}").write_text(instance.settings["v"])
    os.replace(f"next-{os.getpid()}", f"runs-{os.getpid()}")
    threading.Event().wait(0.1)
