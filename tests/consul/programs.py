"""Starts the programs that the Consul comparisons need, and talks to them."""
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import unittest

from harness.cases import check
from harness.client import try_request
from harness.processes import HOST


def enter_network_namespace():
    """Restarts this script in a namespace that has only loopback, so that no program can reach out."""
    if not os.environ.get("RK_OWN_NETWORK"):
        os.execvpe("unshare", ["unshare", "--net", sys.executable, "-B", *sys.argv],
                   {**os.environ, "RK_OWN_NETWORK": "1"})
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    signal.signal(signal.SIGTERM, signal.default_int_handler)


def program(name):
    """The path of a program: the environment variable NAME, or else a search of PATH."""
    variable = name.upper().replace("-", "_")
    if path := shutil.which(os.environ.get(variable) or name):
        return os.path.abspath(path)
    check(not os.environ.get(variable), f"{variable} does not name a program")
    raise unittest.SkipTest(f"cannot find {name}: add it to PATH or set {variable}")


def environment(**variables):
    """Has no proxy and none of the user's tokens, and turns HashiCorp's update checks off."""
    sanitizers = {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}
    return {"PATH": os.environ["PATH"], "HOME": os.getcwd(), "CHECKPOINT_DISABLE": "1",
            "DBUS_SESSION_BUS_ADDRESS": "disabled:", **sanitizers, **variables}


def start(log, command, variables=None, **options):
    with open(log, "a") as output:
        return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                                env=environment(**variables or {}), **options)


def kill(process):
    """Kills a process that was started with start_new_session, and its children."""
    if process.poll() is None:
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()


def write_json(path, value):
    pathlib.Path(path).write_text(json.dumps(value))
    return str(path)


def call(port, method, path, body=None, headers=None, timeout=30):
    """Returns the status and the body, decoded if it is JSON. The status is 0 without a response."""
    status, data, _ = try_request(f"{HOST}:{port}", method, path, body, headers, timeout)
    text = data.decode(errors="replace")
    try:
        return status, json.loads(text)
    except ValueError:
        return status, text
