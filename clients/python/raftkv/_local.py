"""Settings from a dictionary or a file, for tests and development without a cluster."""
import json
import os
import uuid
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ._cache import SIZE_MAX
from ._settings import thaw
from ._types import Error, Health, Version, check_type
from ._workers import Worker

Local = Mapping[str, Any] | str | os.PathLike[str]


def local_version(local: Local, number: int) -> Version:
    check_type("local", local, (Mapping, str, os.PathLike), "a dictionary or the path of a JSON file")
    name = "local" if isinstance(local, Mapping) else f"local: {local}"
    try:
        if isinstance(local, Mapping):
            document = thaw(local)
        elif Path(local).is_file() and Path(local).stat().st_size <= SIZE_MAX:
            document = json.loads(Path(local).read_bytes())
        else:
            raise Error(f"{name}: there is no such regular file of at most 4 MiB")
        if not isinstance(document, dict):
            raise ValueError(f"found {type(document).__name__}")
        version = Version(str(uuid.uuid4()), number, json.dumps(document, allow_nan=False), "")
        version.snapshot()
        return version
    except (OSError, TypeError, ValueError, RecursionError) as error:
        raise Error(f"{name}: expected a JSON object: {error}") from None


class LocalSource:
    """Stands in for the Session, and reports nothing."""

    def __init__(self, version: Version) -> None:
        self._version = version

    def join(self, worker: Worker, running: Version | None = None) -> None:
        worker.offer(self._version)

    def answer(self, worker: Worker, error: str, needs_restart: bool) -> bool:
        return False

    def set_health(self, worker: Worker, health: Health, output: str) -> None:
        pass

    def stop(self, failure: str = "") -> None:
        pass

    def wait(self) -> None:
        pass
