"""Machines with their own network and host name, in namespaces. Needs root and iproute2.

    switch_make("10.0.0.1")
    machine = Machine("m").plug("switch", "10.0.0.20")
    machine.run(proxy.request, "GET", "/v1/agent/self")

Namespaces belong to a thread, so cases in different threads have separate networks."""
import contextlib
import os
import socket
import subprocess
import unittest

NAMESPACES = {"net": os.CLONE_NEWNET, "uts": os.CLONE_NEWUTS}


def shell(command):
    subprocess.run(command, shell=True, check=True)


def namespaces_open():
    return {kind: open(f"/proc/thread-self/ns/{kind}", "rb") for kind in NAMESPACES}


def namespaces_make():
    """Moves the thread to a network that reaches nothing."""
    try:
        os.unshare(sum(NAMESPACES.values()))
    except PermissionError:
        raise unittest.SkipTest("needs permission to create namespaces") from None
    shell("ip link set lo up")


def switch_make(address):
    """Moves the thread to a new network, which has that address on the bridge `switch`."""
    namespaces_make()
    shell("ip link add switch address 02:00:00:00:00:01 up type bridge && "
          f"ip address add {address}/24 dev switch")


class Machine:
    """Its namespaces last while this object, or one of their sockets or processes, does."""

    def __init__(self, name="machine"):
        self.name, self.namespaces = name, {}

    def boot(self):
        """Creates new namespaces, whose only interface is loopback."""
        with self.entered():
            namespaces_make()
            self.namespaces = namespaces_open()
            socket.sethostname(self.name)

    def path(self, kind):
        return f"/proc/{os.getpid()}/fd/{self.namespaces[kind].fileno()}"

    def plug(self, bridge, address):
        """Boots, with eth0 connected to a bridge of the thread's network."""
        self.boot()
        shell(f"ip link add up master {bridge} type veth peer name eth0 netns {self.path('net')}")
        self.shell(f"ip link set eth0 up && ip address add {address}/24 dev eth0")
        return self

    @contextlib.contextmanager
    def entered(self):
        """The sockets, threads and processes that the block creates belong to the machine."""
        home = namespaces_open()
        try:
            for file in self.namespaces.values():
                os.setns(file)
            yield
        finally:
            for file in home.values():
                with file:
                    os.setns(file)

    def run(self, function, *arguments, **options):
        with self.entered():
            return function(*arguments, **options)

    def shell(self, command):
        self.run(shell, command)

    def prefix(self):
        """Runs a command of a shell script on the machine."""
        return " ".join(["nsenter", *(f"--{kind}={self.path(kind)}" for kind in NAMESPACES)])
