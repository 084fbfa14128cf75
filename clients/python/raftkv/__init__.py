"""Reads the settings of a RaftKV app, follows them, or takes part in the app's rollouts.

    print(raftkv.read("shop/prod")["db"]["host"])

    with raftkv.start("shop/prod", port=8080, apply=reconfigure) as instance:
        serve(instance)
"""
import sys

if sys.hexversion < 0x030F0000:  # PYTHONPATH bypasses the check of pip
    raise ImportError("RaftKV needs Python 3.15; on an older Python, use the library of release 0.10.0")

from ._calls import follow, follow_async, read, start, start_async
from ._cluster import Cluster
from ._instance import Instance
from ._middleware import ASGIMiddleware, WSGIMiddleware
from ._settings import thaw
from ._types import Error, Health, RestartRequired, Settings, Snapshot

__all__ = ["ASGIMiddleware", "Cluster", "Error", "Health", "Instance", "RestartRequired", "Settings",
           "Snapshot", "WSGIMiddleware", "follow", "follow_async", "read", "start", "start_async", "thaw"]
