"""Finds out whether the program's port is open. The kernel's tables cover UDP, and need no connection."""
import contextlib
import os
import socket

DEFAULT_WAIT_S, POLL_S = 30, 0.2
TABLES = "/proc/self/net/"


def _is_here(address: str) -> bool:
    """Only an address of this machine can be bound."""
    with contextlib.suppress(OSError, ValueError):
        for family, kind, _, _, found in socket.getaddrinfo(address, 0, type=socket.SOCK_DGRAM):
            with contextlib.suppress(OSError), socket.socket(family, kind) as trial:
                trial.bind(found)
                return True
    return False


def wait_s(address: str) -> int:
    """The wait is limited, because the port may be one that a container engine forwards."""
    if not os.access(TABLES + "tcp", os.R_OK):
        return 0
    text = os.environ.get("RAFTKV_PORT_WAIT", "")
    if text.isdecimal():
        return int(text)
    return DEFAULT_WAIT_S if not address or _is_here(address) else 0


def is_open(port: int) -> bool:
    for name in "tcp", "tcp6", "udp", "udp6":
        with contextlib.suppress(OSError), open(TABLES + name, "rb") as table:
            table.readline()
            for row in table:  # such as "0: 0100007F:1F90 00000000:0000 0A"
                has_peer = b":0000 " not in row
                if not has_peer and b":%04X 00000000" % port in row:
                    return True
                if has_peer and name.startswith("tcp"):  # the listeners come first
                    break
    return False
