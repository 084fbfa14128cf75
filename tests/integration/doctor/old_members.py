"""Usage: old_members.py RAFTKVD_0_4 RAFTKVD_0_3"""
import sys

from harness.cases import check
from harness.waiting import wait_for
from patient import RAFTKVD, Patient

cluster = Patient()
n1, n2, n3 = cluster.nodes
n2.program, n3.program = sys.argv[1:]
with cluster:
    cluster.finds("versions-differ", "warning", evidence=r"0\.4\.0 on n2, 0\.3\.0 on n3")
    n3.program = RAFTKVD
    cluster.restart(n3)
    for leader in (n1, n2):
        wait_for("the transfer",
                 lambda: leader.is_leader() or not cluster.run(f"leader transfer {leader.name}"))
        cluster.finds("unchecked", "unknown", "n2", "^its version")
        check("are healthy" not in cluster.must("top"), "top cannot know that")
    n3.kill()
    cluster.finds("unreachable", "critical", "n3")
    cluster.finds("no-tolerance", "warning")
    cluster.restart(n3)
    n2.program = RAFTKVD
    cluster.restart(n2)
    cluster.is_healthy()
