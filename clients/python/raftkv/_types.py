"""Values that the modules share."""
import json
import logging
import re
from collections.abc import Mapping
from types import MappingProxyType
from typing import Any, Literal, NamedTuple

log = logging.getLogger("raftkv")

Settings = Mapping[str, Any]
Health = Literal["passing", "warning", "critical"]
HEALTHS: tuple[Health, ...] = ("passing", "warning", "critical")  # from best to worst


class Error(Exception):
    """The options are invalid, or there are no usable settings."""


class Snapshot(NamedTuple):
    """One version of the settings. Objects are read-only mappings, and arrays are tuples."""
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


class Traffic(NamedTuple):
    requests: int = 0
    errors: int = 0
    seconds: float = 0.0

    def plus(self, other: "Traffic") -> "Traffic":
        return Traffic(self.requests + other.requests, self.errors + other.errors,
                       self.seconds + other.seconds)


def freeze(value: Any) -> Any:
    if isinstance(value, dict):
        return MappingProxyType({name: freeze(member) for name, member in value.items()})
    return tuple(map(freeze, value)) if isinstance(value, list) else value


def parse_version(message: Any, cluster: object) -> Version:
    """Reads a heartbeat's response or a cache file."""
    match message, cluster:
        case {"Version": {"ID": str(version_id), "Number": int(number)}, "Document": dict(document)}, str():
            if re.fullmatch(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", version_id):
                return Version(version_id, number, json.dumps(document), str(cluster))
    raise ValueError("expected a version and its document")


def clip(text: str) -> str:
    """The server refuses a whole heartbeat whose text is too long or is not UTF-8."""
    return text.replace("\0", " ").encode(errors="replace")[:1024].decode(errors="ignore")
