"""Mutation operators: lists the small changes that can be made to a C source file."""
import re
from dataclasses import dataclass
from typing import Iterator

Token = re.Match[str]

TOKEN = re.compile(r"""(?P<ignored>/\*.*?\*/|//[^\n]*|^[ \t]*\#(?:\\\n|[^\n])*)
                       |"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'
                       |\w+|->|\+\+|--|&&|\|\||<<=?|>>=?|[-+*/%&|^<>=!]=|\S""",
                   re.DOTALL | re.MULTILINE | re.VERBOSE)
INTEGER = re.compile(r"(0[xX][0-9a-fA-F]+|0|[1-9][0-9]*)([uUlL]*)")
ASSERTION = re.compile(r"RK_ASSERT\w*|RK_UNREACHABLE|_Static_assert")
# A call or an assignment. A declaration starts with two names, or with a name and an asterisk.
DELETABLE = re.compile(r"(break|continue|return);|(?!return\b)"
                       r"(\(void\)|\*|\+\+|--|\w+(\(|\[|\.|->|\+\+|--| \S{0,2}= ))")
REPLACEMENTS = {"<": "<=", "<=": "<", ">": ">=", ">=": ">", "==": "!=", "!=": "==", "&&": "||", "||": "&&",
                "true": "false", "false": "true", "!": ""}


@dataclass(frozen=True)
class Mutant:
    """Replaces the characters from `start` to `end` of `file`."""
    file: str
    line: int
    column: int
    mutation: str
    start: int
    end: int
    replacement: str
    statement_lines: range  # empty outside functions

    def apply(self, source: str) -> str:
        # Assertions compile their line numbers into the object, so the lines must not move.
        missing_lines = source.count("\n", self.start, self.end) - self.replacement.count("\n")
        return source[:self.start] + self.replacement + "\n" * missing_lines + source[self.end:]


@dataclass(frozen=True)
class Statement:
    """A statement, a declaration, or the head of a block."""
    tokens: list[Token]
    function: str  # the signature of the enclosing function; empty outside functions

    @property
    def text(self) -> str:
        return self.tokens[0].string[self.tokens[0].start():self.tokens[-1].end()]


def opens_initializer(tokens: list[Token]) -> bool:
    """Tells whether the brace after `tokens` starts an initializer or a compound literal."""
    words = [token[0] for token in tokens]
    return bool(words) and words[0] not in ("if", "else", "for", "while", "switch") and (
        "=" in words or "return" in words)


def statements(source: str) -> Iterator[Statement]:
    tokens: list[Token] = []
    function = ""
    blocks = brackets = 0
    for token in TOKEN.finditer(source):
        word = token[0]
        if token["ignored"]:
            continue
        if word in ("(", "[") or (word == "{" and (brackets > 0 or opens_initializer(tokens))):
            brackets += 1
        elif brackets > 0:
            brackets -= word in (")", "]", "}")
        elif word in (";", "{", "}") or (word == ":" and tokens[0][0] in ("case", "default")):
            statement = Statement(tokens + [token], function)
            yield statement
            if word == "{" and blocks == 0 and tokens[-1][0] == ")":
                function = statement.text
            blocks += (word == "{") - (word == "}")
            function = function if blocks > 0 else ""
            tokens = []
            continue
        tokens.append(token)


def return_values(statement: Statement) -> list[str]:
    result_type = statement.function.split("(")[0]
    value = statement.text.removeprefix("return").strip(" ;")
    if value in ("", "true", "false", "NULL") or INTEGER.fullmatch(value):
        return []
    if "*" in result_type:
        return ["NULL"]
    return ["true", "false"] if "bool" in result_type.split() else ["0"]


def edits(statement: Statement) -> Iterator[tuple[Token, Token, str, str]]:
    """Yields the first and the last token to replace, the replacement, and a description."""
    tokens = statement.tokens
    for index, token in enumerate(tokens):
        word = token[0]
        if word in REPLACEMENTS:
            description = "remove !" if word == "!" else f"{word} to {REPLACEMENTS[word]}"
            yield token, token, REPLACEMENTS[word], description
        elif integer := INTEGER.fullmatch(word):
            value = int(integer[1], 0)
            changed = f"{0 if value == 1 else value + 1}{integer[2]}"
            yield token, token, changed, f"{word} to {changed}"
        elif word == "if" and tokens[-1][0] == "{":
            condition = token.string[tokens[index + 1].start():tokens[-2].end()]
            yield tokens[index + 1], tokens[-2], f"(!{condition})", "negate condition"
    if not statement.function or tokens[-1][0] != ";":
        return
    if DELETABLE.match(statement.text):
        yield tokens[0], tokens[-1], ";", "delete statement"
    elif tokens[0][0] == "return":
        for result in return_values(statement):
            yield tokens[0], tokens[-1], f"return {result};", f"return {result}"


def mutants_of(file: str, source: str, pattern: str) -> Iterator[Mutant]:
    """Yields the mutants of the statements and of the functions whose names match `pattern`."""
    def line_of(offset: int) -> int:
        return source.count("\n", 0, offset) + 1

    for statement in statements(source):
        if ASSERTION.match(statement.text):
            continue
        if not any(re.search(pattern, text) for text in (statement.text, statement.function.split("(")[0])):
            continue
        lines = range(line_of(statement.tokens[0].start()), line_of(statement.tokens[-1].start()) + 1)
        for first, last, replacement, description in edits(statement):
            column = first.start() - source.rfind("\n", 0, first.start())
            yield Mutant(file, line_of(first.start()), column, description, first.start(), last.end(),
                         replacement, lines if statement.function else range(0))
