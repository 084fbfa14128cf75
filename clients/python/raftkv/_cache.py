"""The file that lets a program start during an outage. The Go library uses the same format."""
import json
import os
import tempfile
from pathlib import Path
from typing import Any, NamedTuple

from ._types import Error, Version, log, parse_version

SIZE_MAX = 4 << 20


class Cached(NamedTuple):
    version: Version
    saved_at: float
    is_exported: bool = False  # `raftkv app run` could not read it after save()


def parse_exported(content: dict[str, Any], modified_at: float) -> Cached:
    """Reads the output of `raftkv app export-cache`."""
    match content:
        case {"RaftKVAppCache": 1, "Version": {"Number": str(number), "Document": str(document)} as fields}:
            message = {"Version": {**fields, "Number": int(number)}, "Document": json.loads(document)}
            saved_at = fields.get("SavedAt")
            if not (isinstance(saved_at, int) and 0 < saved_at < 1 << 40):
                saved_at = modified_at
            return Cached(parse_version(message, content.get("Cluster", "")), saved_at, is_exported=True)
    raise ValueError("expected a version and its document")


def load(path: Path, app: str) -> Cached | None:
    """Raises Error for any other file than the app's cache, so that a wrong path destroys nothing."""
    try:
        if not path.exists():
            return None
        if not path.is_file() or path.stat().st_size > SIZE_MAX:
            raise ValueError("expected a regular file of at most 4 MiB")
        if not (text := path.read_bytes().strip()):
            return None
        content = json.loads(text)
        if not isinstance(content, dict) or content.get("App") != app:
            raise ValueError("it was not written for this app")
        if "RaftKVAppCache" in content:
            return parse_exported(content, path.stat().st_mtime)
        return Cached(parse_version(content, content.get("Cluster")), path.stat().st_mtime)
    except (OSError, ValueError, RecursionError) as error:
        raise Error(f"running without a cache, because {path} is not one: {error}") from None


def save(path: Path, app: str, version: Version) -> bool:
    content = {"App": app, "Cluster": version.cluster, "Document": json.loads(version.document),
               "Version": {"ID": version.id, "Number": version.number}}
    try:
        descriptor, temporary = tempfile.mkstemp(dir=path.parent, prefix=f".{path.name}.")
        try:
            with open(descriptor, "w") as file:
                json.dump(content, file)
                file.flush()
                os.fsync(descriptor)
            os.replace(temporary, path)
        finally:
            Path(temporary).unlink(missing_ok=True)
    except OSError as error:
        log.warning("%s: cannot write the cache: %s", app, error)
        return False
    return True
