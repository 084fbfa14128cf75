"""Tables in a page: a block between two comments that a script makes anew.

    <!-- NAME: begin, made by SCRIPT -->
    ...
    <!-- NAME: end -->
"""
import os
import re
import shutil
import subprocess


def table(titles, rows):
    """The first column to the left, numbers to the right."""
    lines = ["| " + " | ".join(titles) + " |", "|---" + "|---:" * (len(titles) - 1) + "|"]
    return lines + ["| " + " | ".join(str(cell) for cell in row) + " |" for row in rows]


def malformed(lines):
    """The lines that are not a heading, an image, a sentence, or a row that fits the table that it is in."""
    found, columns = [], None
    for line, following in zip(lines, lines[1:] + [""]):
        if not line.startswith("|"):
            columns = None
            is_valid = re.fullmatch(r"|#+ .+|!\[.+\]\(.+\)|(- )?[A-Z].*[.:]", line)
        else:
            if re.fullmatch(r"(\|---:?)+\|", following) and columns is None:
                columns = line.count("|")
            is_valid = line.count("|") == columns and line.endswith("|")
        if not is_valid or "-dirty" in line:
            found.append(line)
    return found


def put_block(path, name, lines):
    if malformed(lines):
        raise SystemExit(f"{path} was not changed: unexpected line in block {name}: {malformed(lines)[0]!r}")
    with open(path) as page:
        text = page.read()
    begin = re.search(rf"<!-- {name}: begin[^>]*-->\n", text)
    end = text.find(f"<!-- {name}: end -->")
    if begin is None or end < begin.end():
        raise SystemExit(f"{path} has no block {name}")
    with open(path, "w") as page:
        page.write(text[:begin.end()] + "\n" + "\n".join(lines) + "\n\n" + text[end:])


def version(source):
    """The commit that is measured; empty where there is no repository. Changes in docs/ do not count, because
    recording one benchmark modifies docs/ before the next one runs."""
    def git(*arguments):
        return subprocess.run(["git", "-C", source, *arguments], capture_output=True, text=True,
                              check=False).stdout.strip()

    if shutil.which("git") is None:
        return ""
    if git("status", "--porcelain", "--untracked-files=no", "--", ".", ":!docs"):
        raise SystemExit("the source tree has uncommitted changes: commit them before you record results")
    commit = git("rev-parse", "--short", "HEAD")
    return f" at commit {commit}" if commit else ""


def machine():
    """Describes the machine, without the name of the host."""
    with open("/proc/cpuinfo") as cpuinfo:
        model = re.search(r"model name\s*:\s*(.*)", cpuinfo.read())
    return (f"{os.cpu_count()} CPUs ({model[1].strip() if model else 'unknown'}),"
            f" Linux {os.uname().release.split('-')[0]}")
