"""Reads the files in cases/. A case has one step on each line:

    PUT /v1/kv/a BODY           Any method. The body is the rest of the line; <N bytes> generates N bytes.
    GET /v1/...?filter=`A == b` Text in backquotes is percent-encoded.
    GIVEN /v1/... BODY          A PUT that prepares the case. It must succeed and is not compared.
    DNS NAME TYPE [tcp] [edns] [count]   With `count`, only the number of records is compared.
    WATCH NAME /v1/...          Reads the path, then starts a blocking query with the returned index.
    WOKE NAME...                Compares whether each blocking query has returned, and restarts it.
    TOKEN [SECRET]              Sets the ACL token for the following steps.
    SLEEP SECONDS               Gives Consul time for background work. RaftKV is polled instead: each
                                later read is repeated until it matches.
    ACL deny | allow            First line only. Enables ACLs; $root is the management token.

Indented lines belong to the step above them:

    keep NAME PATH              Sets $NAME to a part of the server's response, such as 0.ModifyIndex.
    header NAME: VALUE          Adds a request header.
    only PATH...                Compares only these parts of the body. * is every element, - is nothing.
    unordered                   Ignores the order of lists.
    VERDICT PLACE...: REASON    Classifies the differences whose place matches one of the patterns.
                                VERDICT is `deliberate`, `harmless`, `fault`, or `newer` if later versions
                                of Consul behave like RaftKV.

$web is the port of an HTTP server that responds to /NNN with the status NNN. Nothing listens on $closed.
"""
import dataclasses
import fnmatch

VERDICTS = ("unsorted", "fault", "deliberate", "newer", "harmless", "equal")  # the most serious first
FAILURES = VERDICTS[:2]


@dataclasses.dataclass
class Step:
    line: int
    verb: str
    rest: str
    keeps: dict = dataclasses.field(default_factory=dict)
    headers: dict = dataclasses.field(default_factory=dict)
    only: list = dataclasses.field(default_factory=list)
    unordered: bool = False
    verdicts: list = dataclasses.field(default_factory=list)

    def add_option(self, word, rest):
        if word == "keep":
            self.keeps.update([rest.split()])
        elif word == "header":
            self.headers.update([rest.split(": ", 1)])
        elif word == "only":
            self.only = rest.split()
        elif word == "unordered":
            self.unordered = True
        elif word in VERDICTS:
            self.verdicts.append((word, *rest.split(": ", 1)))
        else:
            raise ValueError(f"unknown option {word} below line {self.line}")

    def verdict_on(self, place):
        for verdict, patterns, reason in self.verdicts:
            if any(fnmatch.fnmatchcase(place, pattern) for pattern in patterns.split()):
                return verdict, reason
        return "unsorted", ""


def read_case(path):
    """Returns the default ACL policy, or None if ACLs are off, and the steps."""
    steps = []
    for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
        word, _, rest = line.strip().partition(" ")
        if not word or word.startswith("#"):
            continue
        if line[0].isspace():
            steps[-1].add_option(word, rest)
        else:
            steps.append(Step(number, word, rest))
    return steps.pop(0).rest if steps[0].verb == "ACL" else None, steps
