"""The arguments and the target of the benchmarks that give apps ten times the work."""
import argparse
from pathlib import Path

from history import TARGET_MISSED
from programs import environment_prepare

RATIO_MAX = 12


def builds_parse(description: str) -> dict[str, Path]:
    """Returns the build directories by their labels, and prepares the environment."""
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("build", type=Path, help="directory with raftkvd")
    parser.add_argument("baseline", type=Path, nargs="?", help="another one, to compare with")
    options = parser.parse_args()
    builds = {label: path.resolve() for label, path in
              (("this build", options.build), ("baseline", options.baseline)) if path}
    for path in builds.values():
        if not (path / "raftkvd").is_file():
            parser.error(f"no raftkvd in the directory '{path}'")
    environment_prepare()
    return builds


def status_of(results: dict[str, list[float]]) -> int:
    return TARGET_MISSED if any(large > RATIO_MAX * small for small, large in results.values()) else 0
