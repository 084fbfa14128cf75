#!/usr/bin/env python3
"""Generates the command-line documentation from the help output of raftkv and raftkvd.

Run it from a build directory, with the source directory in $srcdir. Without arguments it fails if a
file is out of date; with --write it updates the files.

- In configuration.md, cli.md and the pages that cli.md lists, it fills in the blocks marked "generated". The
  rest is edited by hand. A block may name one raftkv command, or several that then share a section.
- In etc/raftkv.conf it replaces everything from the first "###" heading on.
- It converts the Markdown pages into man pages. A comment "man: NAME" in a page sends the text
  that follows to that man page.
"""
import os
import re
import subprocess
import sys
import textwrap
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

# Each entry of a help section is a term and the lines that are indented under it.
Entries = list[tuple[str, list[str]]]

CLI_PAGE = "docs/reference/cli.md"
SERVER_PAGE = "docs/reference/configuration.md"
COMMANDS_PLACE = "<!-- the man page has the commands here -->"
CONF = "etc/raftkv.conf"
MAN_PAGES = {
    "raftkv.1": "command-line client for a RaftKV cluster",
    "raftkvd.8": "RaftKV server",
    "raftkv.conf.5": "configuration file of the RaftKV server",
}
MAN_DATE = "2026-12-26"
COMMON = "raftkv common flags"
GENERATED = re.compile(r"(<!-- generated: (.*?) -->\n).*?(<!-- end -->)", re.S)


def read_help(*command: str) -> tuple[str, dict[str, Entries]]:
    """Returns the usage lines and the sections of a help text in the layout of src/base/text/wrap.h."""
    text = subprocess.check_output(command, text=True)
    sections = {}
    for heading, body in re.findall(r"^([A-Z].*):\n((?:  .*\n)+)", text, re.M):
        entries = re.findall(r"^  (\S.*)\n((?:   .*\n)+)", body, re.M)
        sections[heading] = [(term, textwrap.dedent(lines).splitlines()) for term, lines in entries]
    return textwrap.dedent(text.split("\n\n")[0].replace("usage:", "      ")), sections


def table(title: str, entries: Entries) -> str:
    rows = "".join(f"| `{term}` | {' '.join(lines)} |\n" for term, lines in entries)
    return f"| {title} | Description |\n|---|---|\n{rows}"


def settings(entries: Entries) -> Iterator[tuple[str, str, str, dict[str, str]]]:
    """Yields the name, placeholder, description and attributes (Default, ...) of each setting."""
    for term, lines in entries:
        name, placeholder = term.removeprefix("--").split()
        first = next(i for i, line in enumerate(lines) if line.startswith("Default: "))
        yield name, placeholder, " ".join(lines[:first]), dict(x.split(": ", 1) for x in lines[first:])


def settings_markdown(groups: dict[str, Entries]) -> str:
    blocks = []
    for heading, entries in groups.items():
        blocks.append(f"## {heading}\n")
        for name, placeholder, description, facts in settings(entries):
            # A setting has an example exactly if its default is a description and not a value.
            default = facts["Default"] if "Example" in facts else f"`{facts['Default']}`"
            values = ", ".join(f"`{word}`" for word in placeholder.split("|"))
            items = [f"Values: {values}" if "|" in placeholder else f"Format: {values}",
                     f"Default: {default}"]
            items += [f"Range: {facts['Range']}"] if "Range" in facts else []
            items += [f"Example: `{facts['Example']}`"] if "Example" in facts else []
            items.append(f"Environment variable: `RAFTKV_{name.upper().replace('-', '_')}`")
            blocks += [f"### {name}\n", textwrap.fill(description, 110, break_on_hyphens=False) + "\n",
                       "".join(f"- {item}\n" for item in items)]
    return "\n".join(blocks)


def settings_conf(groups: dict[str, Entries]) -> str:
    blocks = []
    for heading, entries in groups.items():
        blocks.append(f"### {heading} ".ljust(100, "#") + "\n")
        for name, placeholder, description, facts in settings(entries):
            comments = textwrap.wrap(description, 98, break_on_hyphens=False)
            comments += [f"Values: {placeholder.replace('|', ', ')}"] if "|" in placeholder else []
            comments += [f"Range: {facts['Range']}"] if "Range" in facts else []
            comments += [f"Default: {facts['Default']}"] if "Example" in facts else []
            value = facts.get("Example", facts["Default"])
            blocks.append("".join(f"# {line}\n" for line in comments) + f"#{name} = {value}\n")
    return "\n".join(blocks)


def common_flags(flags: dict[str, Entries]) -> Entries:
    """Returns the flags that at least three commands accept, all with the same meaning."""
    uses = Counter((term, " ".join(lines)) for entries in flags.values() for term, lines in entries)
    meanings = Counter(term for term, _ in uses)
    common = [(term, [text]) for (term, text), count in uses.items() if count >= 3 and meanings[term] == 1]
    return sorted(common, key=lambda entry: entry[0].lstrip("-"))


def flags_markdown(name: str, synopsis: str, flags: Entries, described: dict[tuple[str, str], str],
                   marked: dict[str, str]) -> str:
    """Describes the flags of a section, except common flags and several that its page has already described.

    `described` maps a term and its text to the first section that has them.
    """
    by_section: dict[str, dict[str, list[str]]] = {}
    for term, lines in flags:
        by_section.setdefault(described.setdefault((term, " ".join(lines)), name), {})[term] = lines
    rows: Entries = []
    notes = []
    for section, entries in by_section.items():
        names = [re.split("[ ,]", term)[0] for term in entries]
        if section == COMMON:
            names = [flag for flag in names if flag not in re.findall(r"-[a-z-]+", synopsis)]
            if names:
                notes.append(f"Further [common flags](../cli.md#common-flags): `{'`, `'.join(names)}`.")
        elif section == name or len(names) == 1 or marked.get(section) != marked.get(name):
            rows += entries.items()
        else:
            link = f"[{section}](#{section.replace(' ', '-')})"
            notes.append(f"For `{'`, `'.join(names[:-1])}` and `{names[-1]}`, see {link}.")
    return (f"\n{table('Flag', sorted(rows))}" if rows else "") + (f"\n{' '.join(notes)}\n" if notes else "")


def client_blocks(marked: dict[str, str]) -> dict[str, str]:
    """Returns the blocks about raftkv. `marked` maps the existing blocks to their pages, in reading order."""
    usage, sections = read_help("./raftkv", "help", "--all")
    blocks = {"raftkv usage": f"```text\n{usage}\n```\n",
              "raftkv global flags": table("Flag", sections["Global flags"]),
              "raftkv exit status": table("Status", sections["Exit status"])}
    # A command's name consists of the words before its operands.
    commands = {re.split(r" (?![a-z][a-z-]*(?: [^|]|$))", entry[0])[0]: entry
                for entry in sections["Commands"]}
    flags = {name: read_help("./raftkv", "help", *name.split()[1:])[1].get("Flags", []) for name in commands}
    common = common_flags(flags)
    blocks[COMMON] = table("Flag", common)
    described = {(term, lines[0]): COMMON for term, lines in common}
    for name in [*marked, *commands]:
        members = {key: commands.pop(key) for key in list(commands) if f"{key} ".startswith(f"{name} ")}
        if not members:
            continue
        synopsis = "\n".join(line for line, _ in members.values())
        code = f"```text\n{synopsis}\n```\n\n" if synopsis != name else ""
        summaries = [(key.removeprefix(f"{name} "), lines) for key, (_, lines) in members.items()]
        summary = " ".join(members[name][1]) + "\n" if name in members else table("Subcommand", summaries)
        accepted = [flag for key in members for flag in flags[key]]
        blocks[name] = f"## {name}\n\n{code}{summary}"
        blocks[name] += flags_markdown(name, synopsis, accepted, described, marked)
    return blocks


def roff_inline(text: str) -> str:
    text = re.sub(r"\[([^]`]+)\]\(#[^)]*\)", r'"\1"', text)
    text = re.sub(r"\[([^]`]+)\]\(([^)]*)\)",
                  lambda link: f"{link[1]} ({os.path.normpath('docs/reference/' + link[2])})", text)
    text = re.sub(r"`([^`]*)`", lambda code: r"\fB" + code[1].replace("-", r"\-") + r"\fR",
                  text.replace("\\", r"\e"))
    lines = textwrap.wrap(text, 76, break_on_hyphens=False, break_long_words=False)
    return "\n".join(r"\&" + line if line[0] in ".'" else line for line in lines)


def roff(markdown: str) -> Iterator[str]:
    """Converts headings, paragraphs, bullet lists, two-column tables and code without empty lines."""
    after_heading = False
    for block in re.split(r"\n{2,}", re.sub(r"<!--.*?-->", "", markdown, flags=re.S).strip()):
        lines = block.splitlines()
        if not after_heading and block[0] not in "#|":
            yield ".PP"
        after_heading = block[0] == "#"
        if after_heading:
            yield ".SS " + block[4:] if block.startswith("### ") else ".SH " + block[3:].upper()
        elif block.startswith("```"):
            code = [line.replace("\\", r"\e").replace("-", r"\-") for line in lines[1:-1]]
            yield from (".RS 4", ".nf", *(r"\&" + line for line in code), ".fi", ".RE")
        elif block[0] == "|":
            for term, description in (row.strip("| ").split(" | ") for row in lines[2:]):
                yield from (".TP", roff_inline(term).replace("\n", " "), roff_inline(description))
        elif block.startswith("- "):
            items = (roff_inline(" ".join(item.split())) for item in block[2:].split("\n- "))
            yield "\n.br\n".join(items)
        else:
            yield roff_inline(" ".join(lines))


def man_page(name: str, page: str, markdown: str) -> str:
    title, section = name.rsplit(".", 1)
    parts = re.findall(rf"<!-- man: {name} -->(.*?)(?=<!-- man: |\Z)", markdown, re.S)
    others = ", ".join("{}({})".format(*other.rsplit(".", 1)) for other in MAN_PAGES if other != name)
    return "\n".join([f'.\\" Generated from {page} by `make update-cli-docs`. Do not edit.',
                      f".TH {title.upper()} {section} {MAN_DATE} RaftKV", ".nh", ".ad l",
                      ".SH NAME", rf"{title} \- {MAN_PAGES[name]}", *roff("\n\n".join(parts)),
                      ".SH SEE ALSO", others, ""])


def joined_cli_page(overview: str, command_pages: list[str]) -> str:
    """Returns cli.md with the pages of the commands as its sections."""
    text = re.sub(r"^(#+ )", r"#\1", "\n".join(command_pages), flags=re.M)
    text = re.sub(r"\]\((?!#)([^)]*)", lambda link: "](" + os.path.normpath("cli/" + link[1]), text)
    return re.sub(r"\]\(cli[./][^)#]*#?", "](#", overview.replace(COMMANDS_PLACE, text))


def generate(source: Path) -> dict[str, str]:
    usage, sections = read_help("./raftkvd", "--help")
    groups = {heading: entries for heading, entries in sections.items() if heading.endswith(" settings")}
    listed = re.findall(r"^- \[.*\]\((cli/\w+\.md)\)$", (source / CLI_PAGE).read_text("utf-8"), re.M)
    command_pages = [f"docs/reference/{name}" for name in listed]
    pages = {page: (source / page).read_text("utf-8") for page in (CLI_PAGE, *command_pages, SERVER_PAGE)}
    marked = {block[2]: page for page, text in pages.items() for block in GENERATED.finditer(text)}
    blocks = client_blocks(marked) | {"raftkvd usage": f"```text\n{usage}\n```\n",
                                      "raftkvd flags": table("Flag", sections["Flags"]),
                                      "raftkvd settings": settings_markdown(groups),
                                      "raftkvd exit status": table("Status", sections["Exit status"])}
    for name in sorted(set(marked) ^ blocks.keys()):
        action = "remove" if name in marked else "add"
        sys.exit(f"cli_docs: in docs/reference, {action} the block\n"
                 f"<!-- generated: {name} -->\n<!-- end -->\nand run `make update-cli-docs`")
    files = {CONF: (source / CONF).read_text("utf-8").split("###")[0] + settings_conf(groups)}
    for page, text in pages.items():
        files[page] = GENERATED.sub(lambda block: f"{block[1]}\n{blocks[block[2]]}\n{block[3]}", text)
    cli_text = joined_cli_page(files[CLI_PAGE], [files[page] for page in command_pages])
    for page, text in (CLI_PAGE, cli_text), (SERVER_PAGE, files[SERVER_PAGE]):
        for name in re.findall(r"<!-- man: (\S+) -->", text):
            files[f"docs/man/{name}"] = man_page(name, page, text)
    return files


def main() -> int:
    source = Path(os.environ.get("srcdir", "."))
    stale = {name: text for name, text in generate(source).items()
             if (source / name).read_text("utf-8") != text}
    if sys.argv[1:] == ["--write"]:
        for name, text in stale.items():
            (source / name).write_text(text, "utf-8")
        return 0
    for name in stale:
        print(f"cli_docs: {name} is out of date: run `make update-cli-docs`", file=sys.stderr)
    return 1 if stale else 0


if __name__ == "__main__":
    sys.exit(main())
