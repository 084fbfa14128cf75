"""Ports for the processes that a test starts, and the resources that those processes use."""
import contextlib
import os
import random
import re
import socket
from pathlib import Path

from .cases import Failure

HOST = "127.0.0.1"
# Below the ephemeral ports, so that a port stays free while its node is down. lib.sh and tests/ui use others.
PORTS = range(26000, 29000)
# The prefix of every command that runs or starts a node or a proxy.
UNPRIVILEGED = str(Path(__file__).resolve().parents[2] / "unprivileged")


def free_port():
    """Returns a port that is free for TCP and UDP. No other test gets it until this process exits."""
    for port in random.SystemRandom().sample(PORTS, 200):
        with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as claim, \
                socket.socket() as tcp, socket.socket(type=socket.SOCK_DGRAM) as udp:
            claim.bind(f"\0raftkv-test-port-{port}")
            tcp.bind((HOST, port))
            udp.bind((HOST, port))
            claim.detach()
            return port
    raise Failure("no free port")


def cpu_s(processes):
    """The total user and system time of the processes."""
    stats = (Path(f"/proc/{process.pid}/stat").read_text().rsplit(")", 1)[1].split() for process in processes)
    return sum(int(stat[11]) + int(stat[12]) for stat in stats) / os.sysconf("SC_CLK_TCK")


def resident_kib(process, field="VmRSS"):
    return int(re.search(rf"{field}:\s+(\d+)", Path(f"/proc/{process.pid}/status").read_text())[1])


def is_sanitized(program):
    return bool(re.search(rb"__[at]san_init", Path(program).read_bytes()))
