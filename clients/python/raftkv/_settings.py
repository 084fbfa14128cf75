"""Read-only settings that other code can treat as ordinary dictionaries."""
import copy
from collections.abc import Mapping
from typing import Any, NoReturn


class FrozenDict(dict[str, Any]):
    """Copies are ordinary dictionaries, because code that copies its configuration goes on to change it."""

    def _refuse(self, *arguments: object, **keywords: object) -> NoReturn:
        raise TypeError("settings do not support assignment or deletion; use a copy from raftkv.thaw()")

    __setitem__ = __delitem__ = __ior__ = _refuse
    clear = pop = popitem = setdefault = update = _refuse

    def __copy__(self) -> dict[str, Any]:
        return dict(self)

    def __deepcopy__(self, memo: dict[int, Any]) -> dict[str, Any]:
        return {name: copy.deepcopy(member, memo) for name, member in self.items()}

    def __reduce__(self) -> tuple[type, tuple[dict[str, Any]]]:
        return FrozenDict, (dict(self),)


def freeze(value: Any) -> Any:
    if isinstance(value, dict):
        return FrozenDict({name: freeze(member) for name, member in value.items()})
    return tuple(map(freeze, value)) if isinstance(value, list) else value


def thaw(value: Any) -> Any:
    """Returns a copy of any part of the settings that consists of ordinary dictionaries and lists."""
    if isinstance(value, Mapping):
        return {name: thaw(member) for name, member in value.items()}
    return list(map(thaw, value)) if isinstance(value, (list, tuple)) else value
