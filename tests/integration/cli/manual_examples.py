"""Runs the shell examples of Markdown pages. Started by manual_examples_work.sh.

usage: manual_examples.py WORK PORT,PORT,PORT,PORT SECONDS PAGE...

The examples of a page run in order, in one bash, in a new directory, with WORK/build on the PATH.
Like the source directory, it has `build`, `clients` and `docs`.

- In a `sh` block every command must succeed. Its output is ignored.
- In a `console` block each command follows `$ `, and continues on indented lines after a backslash or a pipe.
  It must print the lines shown below it, whitespace aside; `...` there matches any text. It must succeed,
  unless the next command is `echo $?`. If the last line shown is `^C`, the command is left running.
- A block in one of DATA_LANGUAGES is not an example. Any other block is an error.

HTML comments on the lines directly above a block change this:

    <!-- test: skip, REASON -->     The block is not run.
    <!-- test: needs PROGRAM -->    The block is run only if PROGRAM is installed.
    <!-- test: retry -->            Each command is repeated until its output matches.
    <!-- test: varies WORD... -->   In the output, these words and timestamps match any word.

Examples may use the ports 850x, 830x, 860x and 808x. They are replaced with free ports, which are taken from
the 20 that begin at each PORT.
"""
import os
import re
import select
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

DATA_LANGUAGES = ("text", "json", "hcl", "ini", "yaml", "nginx", "haproxy",
                  "python", "javascript", "go", "java")
PORT_PREFIXES = ("850", "830", "860", "808")
# No example listens on the port of a redirect URI.
FIXED_PORT = re.compile(r'(?:127\.0\.0\.1:|localhost:|--port |-p |"Port": )\d{1,4}\b(?!\$|/oidc/callback)')


class PageError(Exception):
    def __init__(self, line: int, message: str) -> None:
        super().__init__(f"{line}: {message}")


@dataclass
class Example:
    line: int
    command: str
    markers: dict[str, str]
    output: list[str] | None = field(default_factory=list)  # None: a `sh` block
    may_fail: bool = False

    def is_stream(self) -> bool:
        return self.output is not None and self.output[-1:] == ["^C"]

    def matches(self, printed: str) -> bool:
        if self.output is None:
            return True
        shown = " ".join(" ".join(self.output).removesuffix("^C").split())
        varying = self.markers.get("varies", "").split()
        wildcards = {"...": ".*"} | {word: r"[\w.:-]+" if ":" in word else r"[\w.-]+" for word in varying}
        parts = re.split(r"(\.\.\.|[\d-]+T[\d:.]+Z|[\w-]+)", shown)
        pattern = "".join(wildcards.get(part, re.escape(part)) for part in parts)
        return re.fullmatch(pattern, " ".join(printed.split())) is not None


def console_examples(lines: list[tuple[int, str]], markers: dict[str, str]) -> list[Example]:
    examples: list[Example] = []
    for number, line in lines:
        if line.startswith("$ "):
            if examples and line == "$ echo $?":
                examples[-1].may_fail = True
            examples.append(Example(number, line[2:], markers))
        elif not examples:
            raise PageError(number, "a console block must begin with `$ `")
        elif examples[-1].command.endswith(("\\", "|")):
            examples[-1].command += "\n" + line
        else:
            examples[-1].output.append(line)
    return examples


def page_examples(text: str) -> Iterator[Example]:
    lines = enumerate(text.splitlines(), 1)
    markers: dict[str, str] = {}
    previous = ""
    for number, line in lines:
        if marker := re.fullmatch(r"<!-- test: (skip(?=, \w)|needs(?= \w)|retry|varies),? ?(.*) -->", line):
            markers[marker[1]] = marker[2]
        elif line.startswith("```"):
            body = list(iter(lambda: next_in_block(lines), None))
            if "skip" in markers or line[3:] in DATA_LANGUAGES:
                pass
            elif "needs" in markers and not shutil.which(markers["needs"]):
                print(f"skipping line {number}, which needs {markers['needs']}")
            elif line == "```sh":
                yield Example(number, "\n".join(code for _, code in body), markers, None)
            elif line == "```console":
                yield from console_examples(body, markers)
            else:
                raise PageError(number, f"a block's language must be sh, console or one of {DATA_LANGUAGES}")
            markers = {}
        elif markers or "<!-- test" in line:
            raise PageError(number, "a marker is invalid, or is not directly above a block")
        elif re.match(r" *(```|~~~)", line) or (line.startswith("    ") and not previous):
            raise PageError(number, "a block must be fenced with backticks in the first column")
        previous = line


def next_in_block(lines: Iterator[tuple[int, str]]) -> tuple[int, str] | None:
    number, line = next(lines, (0, "```"))
    return None if line == "```" else (number, line)


class Shell:
    """A bash in a process group of its own, so that close() ends everything that the examples started."""

    def __init__(self, work: Path, defaults: dict[str, str], seconds: int) -> None:
        self.seconds = seconds
        self.status = 0
        self.count = 0
        self.files = Path(tempfile.mkdtemp(dir=work))
        self.directory = Path(tempfile.mkdtemp(dir=work))
        (self.directory / "build").symlink_to(work / "build")
        for name in "clients", "docs":
            (self.directory / name).symlink_to(Path(__file__).resolve().parents[3] / name)
        # The user's RAFTKV_* and proxy variables would direct the examples to other servers.
        kept = {name: value for name, value in os.environ.items()
                if re.match(r"RK_|\w+SAN_OPTIONS|GOCACHE|GOPROXY|PYTHONDONTWRITEBYTECODE", name)}
        own = {"PATH": f"{work}/build:{os.environ['PATH']}", "HOME": str(self.files), "TMPDIR": str(work)}
        self.bash = subprocess.Popen(
            ["bash", "-o", "pipefail"], cwd=self.directory, env=kept | own | defaults, start_new_session=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, bufsize=0)
        self.bash.stdin.write(b"exec 9>&1\n")

    def start(self, example: Example) -> Path:
        """Runs the command, or only starts it if it is a stream. Returns the path of its output."""
        self.count += 1
        script, output = self.files / f"{self.count}.sh", self.files / f"{self.count}.out"
        script.write_text(example.command + "\n")
        output.touch()
        run = f". {shlex.quote(str(script))} </dev/null >>{shlex.quote(str(output))} 2>&1"
        if example.is_stream():
            request = f"{run} & echo 0"
        elif example.output is None:
            # The trap runs while standard output is redirected, so it reports the status on the copy, 9.
            request = f"trap 'echo $? >&9; exit' ERR; {run}; trap - ERR; echo 0"
        else:
            request = f"(exit {self.status}); {run}; echo $?"
        self.bash.stdin.write(request.encode() + b"\n")
        if not select.select([self.bash.stdout], [], [], self.seconds)[0]:
            raise PageError(example.line, f"no exit within {self.seconds} s; output:\n{output.read_text()}")
        self.status = int(self.bash.stdout.readline() or 255)
        return output

    def check(self, example: Example) -> None:
        deadline = time.monotonic() + self.seconds
        output = self.start(example)
        while not ((self.status == 0 or example.may_fail) and example.matches(output.read_text())):
            if time.monotonic() > deadline or not (example.is_stream() or "retry" in example.markers):
                shown = "\n".join(example.output or [])
                raise PageError(example.line, f"{example.command}\n--- exit status {self.status}, output:\n"
                                              f"{output.read_text()}\n--- the page shows:\n{shown}")
            select.select([], [], [], 0.1)  # the polling interval
            if not example.is_stream():
                output = self.start(example)

    def close(self) -> None:
        os.killpg(self.bash.pid, signal.SIGKILL)
        self.bash.wait()
        # The next page needs the same ports. The pipe ends when all processes that inherited it have exited.
        if select.select([self.bash.stdout], [], [], self.seconds)[0]:
            self.bash.stdout.read()


def run_page(page: Path, work: Path, prefixes: dict[str, str], seconds: int) -> int:
    """Returns the number of examples that were run."""
    def with_free_ports(text: str) -> str:
        return re.sub(rf"\b({'|'.join(prefixes)})(?=\d\b|\$)", lambda match: prefixes[match[1]], text)

    examples = list(page_examples(with_free_ports(page.read_text())))
    for example in examples:
        if port := FIXED_PORT.search(example.command):
            raise PageError(example.line, f"{port[0]}: use a port that begins with one of {PORT_PREFIXES}")
    # A reader may have a real node on the default ports, so only the README may rely on them.
    client_port = 8500 if page.name == "README.md" else 8508
    ports = {"RAFTKV_ADDR": 8500, "RAFTKV_CLIENT_LISTEN": client_port, "RAFTKV_PEER_LISTEN": 8308}
    defaults = {name: with_free_ports(f"127.0.0.1:{port}") for name, port in ports.items()}
    # With the default timeout, a busy machine causes elections in the middle of an example.
    defaults |= {"RAFTKV_ELECTION_TIMEOUT": "2s", "RAFTKV_BUSY_POLL": "off"}
    shell = Shell(work, defaults, seconds)
    try:
        for example in examples:
            shell.check(example)
    except PageError:
        for log in sorted(shell.directory.glob("*.log")):
            print(f"--- the end of {log.name}", *log.read_text().splitlines()[-5:], sep="\n")
        raise
    finally:
        shell.close()
    return len(examples)


def main() -> int:
    work, ranges, seconds, *pages = sys.argv[1:]
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    prefixes = {prefix: str(int(first) // 10 + 1) for prefix, first in zip(PORT_PREFIXES, ranges.split(","))}
    status = 0
    for page in map(Path, pages):
        try:
            print(f"{page.name}: {run_page(page, Path(work), prefixes, int(seconds))} examples")
        except PageError as error:
            print(f"{page.name}:{error}")
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(main())
