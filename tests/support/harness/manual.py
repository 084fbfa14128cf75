"""Reads code blocks from the manual, for tests that run them."""
import re
from pathlib import Path

DOCS = Path(__file__).resolve().parents[3] / "docs"


def code_block(page: str, name: str) -> str:
    """Returns the block below the comment `<!-- block: NAME -->`. `page` is relative to docs/."""
    pattern = rf"^<!-- block: {re.escape(name)} -->\n(?:<!--.*-->\n)*```\w+\n((?s:.*?))^```$"
    blocks = re.findall(pattern, (DOCS / page).read_text("utf-8"), re.M)
    if len(blocks) != 1:
        raise LookupError(f"{page} has {len(blocks)} blocks named {name}")
    return blocks[0]
