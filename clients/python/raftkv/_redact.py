"""Replaces the values of settings in an error's text with their names.

The library cannot tell which settings are secret, so it treats every string as a secret.
"""
import json
import re
from collections.abc import Iterator, Mapping
from itertools import groupby
from urllib.parse import quote, quote_plus, unquote

TEXT_SIZE_MAX = 8192
FRAGMENT_SIZE = 8  # errors shorten long values, or quote only the password of a URL
WORD_SIZE = 4  # a shorter string also occurs inside ordinary words
ELLIPSIS = re.compile(r"([^\s'\"]{0,7})(?:\.\.\.|…)([^\s'\"]{0,7})")


def strings(value: object, path: tuple[str, ...] = ()) -> Iterator[tuple[str, str]]:
    if isinstance(value, str) and value.strip():
        yield ".".join(path), value
        if url := re.match(r"[\w+.-]+://[^/:@]*:(.+)@", value):  # parsers end a password at / ? or #
            parts = url[1], unquote(url[1]), *re.split("[/?#@]", url[1])
            yield from ((".".join(path), part) for part in parts if part.strip())
    elif isinstance(value, (Mapping, list, tuple)):
        for name, member in value.items() if isinstance(value, Mapping) else enumerate(value):
            yield from strings(member, (*path, str(name)))


def spellings(value: str) -> set[str]:
    data = value.encode(errors="replace")
    return {value, value.strip(), repr(value)[1:-1], repr(value + '"')[1:-2], repr(data)[2:-1],
            json.dumps(value)[1:-1], quote(data, safe=""), quote_plus(data)}


def whole_spans(text: str, value: str) -> Iterator[tuple[int, int]]:
    if value in text:
        pattern = re.escape(value) if len(value) >= WORD_SIZE else rf"(?<!\w){re.escape(value)}(?!\w)"
        yield from (match.span() for match in re.finditer(pattern, text))


def shortened_spans(ellipses: list[re.Match[str]], value: str) -> Iterator[tuple[int, int]]:
    """Finds the start of the value before an ellipsis, and its end after one."""
    for match in ellipses:
        for size in range(2, min(FRAGMENT_SIZE, len(value))):
            if match[1].endswith(value[:size]):
                yield match.end(1) - size, match.end(1)
            if match[2].startswith(value[-size:]):
                yield match.start(2), match.start(2) + size


def redact(text: str, *documents: object) -> str:
    text = text[:TEXT_SIZE_MAX]
    values = [(name, spelling) for name, value in dict.fromkeys(it for document in documents
                                                                for it in strings(document))
              for spelling in spellings(value)]
    fragments: dict[str, list[int]] = {}
    for at in range(len(text) - FRAGMENT_SIZE + 1):
        fragments.setdefault(text[at:at + FRAGMENT_SIZE], []).append(at)
    ellipses = list(ELLIPSIS.finditer(text))[:32]
    partial, whole = [], []
    for name, value in values:
        for offset in range(len(value) - FRAGMENT_SIZE + 1):
            for at in fragments.pop(value[offset:offset + FRAGMENT_SIZE], ()):
                partial.append((name, at, at + FRAGMENT_SIZE))
        partial += [(name, *span) for span in shortened_spans(ellipses, value)]
        whole += [(name, *span) for span in whole_spans(text, value)]
    names: list[str | None] = [None] * len(text)
    for name, begin, end in partial + sorted(whole, key=lambda it: it[2] - it[1]):  # the best match is last
        names[begin:end] = [name] * (end - begin)
    return "".join("".join(it[1] for it in run) if name is None else f"<{name}>"
                   for name, run in groupby(zip(names, text), key=lambda it: it[0]))
