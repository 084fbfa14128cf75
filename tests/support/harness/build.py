"""The programs under test. RK_BUILD names the build directory, and RAFTKVD can name another server."""
import os

from .cases import setting

BUILD = os.path.abspath(setting("RK_BUILD", "."))
RAFTKVD = os.path.abspath(setting("RAFTKVD", f"{BUILD}/raftkvd"))
RAFTKV = f"{BUILD}/raftkv"
# What lib.sh gives to its own nodes, so that a busy machine causes no election.
TEST_FLAGS = setting("RK_TEST_FLAGS", "").split()
