"""The file that lets a program start during an outage. The Go library uses the same format."""
import json
import os
import tempfile
from pathlib import Path

from ._types import Error, Version, log, parse_version

SIZE_MAX = 4 << 20


def load(path: Path, app: str) -> Version | None:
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
        return parse_version(content, content.get("Cluster"))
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
