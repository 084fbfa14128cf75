#!/usr/bin/env python3
"""Checks that each raftkv command in a message exists, and accepts the flags that follow it.

Run it from a build directory, with the source directory in $srcdir. It reads the strings of the C sources,
and all text of the web UI, the libraries and the deployment files.
"""
import functools
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

TOP = Path(os.environ.get("srcdir", "."))
FOLDERS = "src", "clients", "deploy", "etc"
C_TOKEN = re.compile(r"""/\*.*?\*/|'(?:\\.|[^'\\])*'|(?:"(?:\\.|[^"\\\n])*"(?:\s|\\\n)*)+""", re.S)
# A command begins a quotation, a line or a pipe, or follows a word that introduces it.
# Elsewhere, raftkv is a noun.
COMMAND = re.compile(r"""(?:^[ #]*|[`'"(]|[:|;$] +|"""
                     r"""\b(?:[Rr]un|[Uu]se|[Ss]ee|[Tt]ry|with|sudo|exec|then|or) )"""
                     r"""raftkv ([a-z](?:(?!raftkv )[^`'"\n|;)])*)""", re.M)
WORD = re.compile(r"[a-z][a-z-]*")
# These begin a sentence about the program, or a label.
PROSE = {"is", "has", "as", "key"}


@functools.cache
def help_of(*words: str) -> str:
    return subprocess.check_output(["./raftkv", "help", *words], text=True)


@functools.cache
def commands() -> set[tuple[str, ...]]:
    names = re.findall(r"^  raftkv((?: [a-z][a-z-]*)+)(?= [^|]|$)", help_of("--all"), re.M)
    return {tuple(name.split()) for name in names}


def texts_of(path: Path) -> Iterator[tuple[int, str]]:
    """Yields each text with the number of its first line. Adjacent C strings are one text."""
    source = path.read_text(errors="replace")
    if "raftkv " not in source or "\0" in source:  # a build can leave its objects here
        return
    if path.suffix not in (".c", ".h"):
        yield from enumerate(source.splitlines(), 1)
        return
    for token in C_TOKEN.finditer(source):
        if token[0].startswith('"'):
            text = "".join(re.findall(r'"((?:\\.|[^"\\])*)"', token[0]))
            yield source.count("\n", 0, token.start()) + 1, text.replace("\\n", "\n")


def fault_of(line: str) -> str | None:
    words = [word.rstrip(".,:") for word in line.split(" -- ")[0].split()]
    name: tuple[str, ...] = ()
    for word in words:
        if name in commands() and name + (word,) not in commands() or not WORD.fullmatch(word):
            break
        name += (word,)
        if not any(command[:len(name)] == name for command in commands()):
            return None if name[0] in PROSE else f"there is no command `raftkv {' '.join(name)}`"
    if name not in commands():
        return None  # a group, or the rest is filled in
    global_flags = help_of("--all").partition("\nGlobal flags:")[2].partition("\nExit status:")[0]
    accepted = help_of(*name) + global_flags
    for flag in re.findall(r"(?<![\w-])--(?:no-)?([a-z][a-z-]*)", " ".join(words)):
        if not re.search(rf"--(no-)?{flag}(?![\w-])", accepted):
            return f"`raftkv {' '.join(name)}` has no flag --{flag}"
    return None


def main() -> int:
    paths = [path for folder in FOLDERS for path in sorted((TOP / folder).rglob("*"))
             if path.is_file() and "node_modules" not in path.parts]
    found = [(path, number, line) for path in paths
             for number, text in texts_of(path) for line in COMMAND.findall(text)]
    faults = [f"{path}:{number}: {fault}" for path, number, line in found if (fault := fault_of(line))]
    print(*faults, f"check_commands.py: {len(faults)} of {len(found)} commands are wrong", sep="\n")
    return 1 if faults or not found else 0


if __name__ == "__main__":
    sys.exit(main())
