"""MkDocs hooks that supply the navigation, the HTML of the pages and the text to search.

Pages are rendered with GitHub's Markdown library. Python-Markdown would flatten their nested lists, break
code blocks in lists, and give some headings other anchors.
"""
import html
import json
import re
import shutil
from collections import Counter
from pathlib import Path
from typing import Any

from cmarkgfm import cmark  # type: ignore

INDEXES = ("docs/README.md", "docs/operations/README.md", "docs/apps/README.md", "docs/reference/README.md",
           "docs/internals/README.md")
LUNR = "/usr/share/javascript/lunr/lunr.js"
sections: list[dict[str, str]] = []


def nav_entry(root: Path, title: str, page: Path) -> dict[str, Any]:
    """A page NAME.md that lists the pages of the folder NAME becomes a group."""
    path = str(page.resolve().relative_to(root))
    listed = re.findall(rf"^- \[(.*)\]\(({page.stem}/\w+\.md)\)$", page.read_text("utf-8"), re.M)
    children = [nav_entry(root, name, page.parent / link) for name, link in listed]
    return {title: [{"Overview": path}, *children] if children else path}


def on_config(config: Any) -> None:
    root = Path(config["docs_dir"]).resolve()
    config["nav"] = [{"Overview": "README.md"}, {"Contents": INDEXES[0]}]
    for index in map(root.joinpath, INDEXES):
        text = index.read_text("utf-8")
        for part, table in re.findall(r"^\| (.*) \| Contents \|\n((?:.+\n)+)", text, re.M):
            rows = re.findall(r"^\| \[(.*?)\]\((.*?)\)", table, re.M)
            config["nav"].append({part: [nav_entry(root, name, index.parent / link) for name, link in rows]})


def plain_text(markup: str) -> str:
    return " ".join(html.unescape(re.sub(r"<!--.*?-->|<[^>]*>", "", markup, flags=re.S)).split())


def on_page_markdown(markdown: str, page: Any, **_: Any) -> str:
    page.meta["source"] = markdown
    return ""  # leaves Python-Markdown nothing to do


def on_page_content(_html: str, page: Any, **_: Any) -> str:
    content = cmark.markdown_to_html_with_extensions(
        page.meta["source"], options=cmark.Options.CMARK_OPT_UNSAFE, extensions=["table"])
    content = re.sub(r'(?<=<a href=")([^":#]*)\.md(?=[#"])',
                     lambda link: re.sub("README$", "index", link[1]) + ".html", content)
    repeats: Counter[str] = Counter()
    headings = page.meta["headings"] = []

    def add_section(match: re.Match[str]) -> str:
        level, heading, body = match.groups()
        title = plain_text(heading)
        slug = re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")
        anchor = f"{slug}-{repeats[slug]}" if repeats[slug] else slug
        repeats[slug] += 1
        headings.append({"level": level, "title": title, "anchor": anchor})
        sections.append({"url": f"{page.url}#{anchor}", "page": headings[0]["title"], "title": title,
                         "text": plain_text(body)})
        return f'<h{level} id="{anchor}">{heading}</h{level}>{body}'

    return re.sub(r"<h(\d)>(.*?)</h\1>(.*?)(?=<h\d>|\Z)", add_section, content, flags=re.S)


def on_post_build(config: Any) -> None:
    # A page that is opened as a file may load scripts, but not JSON.
    Path(config["site_dir"], "sections.js").write_text(f"const SECTIONS = {json.dumps(sections)};\n")
    shutil.copy(LUNR, config["site_dir"])
