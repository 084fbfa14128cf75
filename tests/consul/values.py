"""Selects, sorts and compares parts of JSON values."""
import json

ABSENT = "<absent>"


def pick(value, path):
    """The part of a JSON value at a dotted path."""
    if not path:
        return value
    head, _, tail = path.partition(".")
    if head == "*" and isinstance(value, list):
        return [pick(each, tail) for each in value]
    if head == "*" and isinstance(value, dict):
        return {name: pick(each, tail) for name, each in value.items()}
    try:
        return pick(value[int(head) if isinstance(value, list) else head], tail)
    except (LookupError, TypeError, ValueError):
        return ABSENT


def in_order(value):
    if isinstance(value, dict):
        return {name: in_order(each) for name, each in value.items()}
    if isinstance(value, list):
        return sorted(map(in_order, value), key=identity)
    return value


def identity(value):
    """A sort key that does not depend on fields that only one of the servers sends."""
    if not isinstance(value, dict):
        return json.dumps(value)
    names = ("Node", "Name", "Description", "CheckID", "ServiceID", "Service", "ID")
    return " ".join(identity(value[name]) for name in names if value.get(name))


def differences(got, wanted, place=""):
    """Yields the place of each difference, RaftKV's value and Consul's value."""
    if isinstance(got, dict) and isinstance(wanted, dict):
        for name in sorted(got.keys() | wanted.keys()):
            if name in wanted or (got[name] and place != "header"):
                yield from differences(got.get(name, ABSENT), wanted.get(name, ABSENT),
                                       f"{place}.{name}".lstrip("."))
    elif isinstance(got, list) and isinstance(wanted, list) and len(got) == len(wanted):
        for number, pair in enumerate(zip(got, wanted)):
            yield from differences(*pair, f"{place}.{number}")
    elif got != wanted or isinstance(got, bool) != isinstance(wanted, bool):
        yield place, got, wanted


def compare(got, wanted):
    """A different outcome counts as one difference, because all other differences follow from it."""
    for name in ("woke", "status", "rcode"):
        if got.get(name) != wanted.get(name):
            return [(name, [got.get(name), got.get("text", "")], wanted.get(name))]
    return list(differences({**got, "text": ""}, {**wanted, "text": ""}))
