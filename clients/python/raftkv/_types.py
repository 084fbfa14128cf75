"""Values that the modules share."""
import enum
import json
import logging
import re
from collections.abc import Mapping
from typing import Any, Literal, NamedTuple

from ._settings import freeze

log = logging.getLogger("raftkv")

Settings = Mapping[str, Any]
Health = Literal["passing", "warning", "critical"]
HEALTHS: tuple[Health, ...] = ("passing", "warning", "critical")  # from best to worst


class Error(Exception):
    """The options are invalid, or there are no usable settings."""


class RestartRequired(Exception):
    """A callback raises it for a version that only a new process can run."""


class Notice(enum.Enum):
    """Tells a process that the instance has stopped."""
    STOPPED = 1
    RESTART = 2


class Snapshot(NamedTuple):
    """One version of the settings. Objects are read-only dictionaries, and arrays are tuples."""
    id: str
    number: int
    settings: Settings

    def __repr__(self) -> str:
        return f"<Snapshot of version {self.number}>"  # the settings may contain secrets


class Version(NamedTuple):
    id: str
    number: int
    document: str
    cluster: str

    def snapshot(self) -> Snapshot:
        return Snapshot(self.id, self.number, freeze(json.loads(self.document)))


Offer = Version | Notice | str  # a string says why there are no settings


class Traffic(NamedTuple):
    requests: int = 0
    errors: int = 0
    seconds: float = 0.0
    declined: int = 0
    active: int = 0

    def plus(self, other: Traffic) -> Traffic:
        return Traffic._make(mine + theirs for mine, theirs in zip(self, other))

    def since(self, earlier: Traffic) -> Traffic:
        return Traffic._make(now - then for now, then in zip(self, earlier._replace(active=0)))


def parse_version(message: Any, cluster: object) -> Version:
    """Reads a heartbeat's response or a cache file."""
    match message, cluster:
        case {"Version": {"ID": str(version_id), "Number": int(number)}, "Document": dict(document)}, str():
            if re.fullmatch(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", version_id):
                return Version(version_id, number, json.dumps(document), str(cluster))
    raise ValueError("expected a version and its document")


def check_type(name: str, value: object, kind: Any, expected: str) -> None:
    """The error omits the value, which may be a secret."""
    if not isinstance(value, kind):
        raise Error(f"{name}: expected {expected}, not {type(value).__name__}")


def clip(text: str) -> str:
    """The server refuses a whole heartbeat whose text is too long or is not UTF-8."""
    return text.replace("\0", " ").encode(errors="replace")[:1024].decode(errors="ignore")
