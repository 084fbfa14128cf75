"""Follows the settings of a RaftKV app, and takes part in its rollouts.

    with raftkv.start("shop/prod", port=8080, apply=reconfigure) as instance:
        print(instance.settings["db"]["host"])
"""
from ._cluster import Cluster
from ._instance import Instance, start
from ._types import Error, Health, Settings, Snapshot

__all__ = ["Cluster", "Error", "Health", "Instance", "Settings", "Snapshot", "start"]
