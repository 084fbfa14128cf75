"""Generates the HTTP API reference from openapi.yaml: DIRECTORY/api.md and the pages in DIRECTORY/api.

    api_docs.py OPENAPI_FILE DIRECTORY

`make update-api-docs` updates docs/reference, and scripts/check-api-docs fails when that is out of date.
"""
import collections
import json
import os
import re
import sys
import textwrap
from pathlib import Path
from typing import Any, Iterator, NamedTuple

import yaml

Object = dict[str, Any]
Blocks = Iterator[str]  # Markdown paragraphs, headings, tables and code blocks

# A parameter of at least this many operations gets only a link.
COMMON_PARAMETER_USES = 12
# An operation that accepts all parameters of a group names the group instead.
PARAMETER_GROUPS = {
    "Consistency": ["stale", "consistent", "leader", "cached", "max_stale"],
    "Blocking": ["index", "wait"],
    "General": ["pretty", "dc", "token"],
    "Tenancy": ["ns", "partition", "peer", "sameness-group"],
}
EXAMPLE_WIDTH = 110
NOTICE = "<!-- Generated from openapi.yaml. Edit that file and run `make update-api-docs`. -->"
PREAMBLE = """\
# HTTP API reference

This reference is generated from the OpenAPI document [openapi.yaml](openapi.yaml), from which you can also
[generate a client](docs/guides/generating-a-client.md).
A body is JSON unless it is marked as text or has another media type.
Fields in **bold** are required in requests and always present in responses.
[Keys over HTTP](docs/guides/keys-over-http.md) is a tutorial."""
SAMPLES_SETUP = """\
The examples use a temporary node on port 8509 instead of the usual 8500. `...` stands for omitted output.

```sh
raftkvd --dev --client-listen 127.0.0.1:8509 --peer-listen 127.0.0.1:8309 2>dev.log &
until curl -sf localhost:8509/readyz; do sleep 0.2; done
```"""


class Operation(NamedTuple):
    request: str  # such as "GET /v1/kv/{key}"
    spec: Object


def anchor(heading: str) -> str:
    """Returns the fragment that GitHub and most other renderers derive from a heading."""
    return "#" + re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")


def link(text: str, heading: str) -> str:
    return f"[{text}]({anchor(heading)})"


def table(header: list[str], rows: list[list[str]]) -> str:
    lines = [[" ".join(cell.split()).replace("|", r"\|") for cell in row] for row in [header, *rows]]
    lines.insert(1, ["---"] * len(header))
    return "\n".join("| " + " | ".join(line) + " |" for line in lines)


def referenced_name(item: Object) -> str:
    """Returns the name of the component that `item` refers to, or "" if `item` is defined in place."""
    return item.get("$ref", "").rpartition("/")[2]


def format_json(value: Any, indent: str = "") -> str:
    """Keeps an object or array on one line if it fits, so that examples stay short."""
    compact = json.dumps(value)
    if len(indent + compact) <= EXAMPLE_WIDTH or not isinstance(value, (dict, list)):
        return compact
    inner = indent + "  "
    if isinstance(value, list):
        return "[\n" + ",\n".join(inner + format_json(item, inner) for item in value) + f"\n{indent}]"
    fields = (f"{inner}{json.dumps(name)}: {format_json(item, inner)}" for name, item in value.items())
    return "{\n" + ",\n".join(fields) + f"\n{indent}}}"


def type_name(schema: Object) -> str:
    if name := referenced_name(schema):
        return link(name, f"{name} schema")
    if "anyOf" in schema:
        text = " or ".join(map(type_name, schema["anyOf"]))
    elif "allOf" in schema:
        text = " and ".join(type_name(part) if "$ref" in part else "further fields"
                            for part in schema["allOf"])
    elif "enum" in schema:
        text = "flag" if schema["enum"] == [True] else ", ".join(f"`{value}`" for value in schema["enum"])
    elif "items" in schema:
        text = "empty array" if schema.get("maxItems") == 0 else "array of " + type_name(schema["items"])
    elif "additionalProperties" in schema:
        text = "map of " + type_name(schema["additionalProperties"])
    else:
        formats = {"binary": "bytes", "byte": "base64 string"}
        text = formats.get(schema.get("format", ""), schema.get("type", "any value"))
    return text + (", or null" if schema.get("nullable") else "")


def list_item(term: str, kind: str, description: str) -> str:
    text = f"- {term}" + (f" ({kind})" if kind else "") + (f": {description}" if description else "")
    return " ".join(text.split())


def fields(schema: Object) -> str:
    """Lists the fields of an object, with those of nested objects that have no schema name. Fields that
    differ only in name share an item."""
    parts = [*schema.get("allOf", []), schema.get("items"), schema.get("additionalProperties")]
    names = collections.defaultdict(list)
    for name, field in schema.get("properties", {}).items():
        label = f"**`{name}`**" if name in schema.get("required", []) else f"`{name}`"
        names[type_name(field), field.get("description", ""), fields(field)].append(label)
    items = [list_item(", ".join(labels), kind, description) + "\n" + textwrap.indent(nested, "  ")
             for (kind, description, nested), labels in names.items()]
    return "".join([*(fields(part) for part in parts if part), *items])


def body_type(message: Object) -> str:
    types = []
    for name, media in message.get("content", {}).items():
        media_type, text = name.partition(";")[0], type_name(media["schema"])
        if media_type != "application/json":
            text = "text" if (media_type, text) == ("text/plain", "string") else f"{text} as `{media_type}`"
        types.append(text)
    return " or ".join(types)


def body_fields(message: Object) -> str:
    return "".join(fields(media["schema"]) for media in message.get("content", {}).values())


def examples(message: Object) -> Blocks:
    """Yields a code block for each media type. Examples that have the same summary share a comment."""
    for name, media in message.get("content", {}).items():
        cases = [{"value": media["example"]}] if "example" in media else media.get("examples", {}).values()
        is_json = name == "application/json" or name.endswith("+json")
        texts = collections.defaultdict(list)
        for case in cases:
            comment = f"# {case['summary']}\n" if "summary" in case else ""
            texts[comment].append(format_json(case["value"]) if is_json else case["value"].rstrip())
        if texts:
            language = "json" if is_json and not any(texts) else "text"
            parts = (comment + "\n".join(lines) for comment, lines in texts.items())
            yield "Examples:" if len(cases) > 1 else "Example:"
            yield f"```{language}\n" + "\n\n".join(parts) + "\n```"


def code_samples(spec: Object) -> Blocks:
    """Yields the operation's `x-codeSamples`, which tests/integration/cli/manual_examples_work.sh runs."""
    for sample in spec.get("x-codeSamples", []):
        yield f"**Example with {sample['label']}**"
        yield f"```{sample['lang']}\n{sample['source']}```"


def header_links(response: Object) -> str:
    links = [link(f"`{name}`", f"{name} header") for name in response.get("headers", {})]
    return f"Headers: {', '.join(links)}." if links else ""


def message_blocks(title: str, message: Object) -> Blocks:
    """Describes a request body or a response."""
    kind = f" ({body_type(message)})" if "content" in message else ""
    yield " ".join(f"**{title}**{kind}. {message.get('description', '')} {header_links(message)}".split())
    yield body_fields(message)
    yield from examples(message)


def parameter_heading(parameter: Object) -> str:
    return f"`{parameter['name']}` {parameter['in']} parameter"


class Reference:
    def __init__(self, document: Object) -> None:
        self.document = document
        self.components = document["components"]
        self.operations = [Operation(f"{method.upper()} {path}", spec)
                           for path, methods in document["paths"].items() for method, spec in methods.items()]
        self.parameter_uses = collections.Counter(
            referenced_name(item) for _, spec in self.operations for item in spec.get("parameters", []))

    def topics(self) -> Iterator[tuple[str, str, str, list[Operation]]]:
        """Yields the name, the heading, the introduction and the operations of each tag."""
        for tag in self.document["tags"]:
            heading, introduction = re.split(r"\.\s", tag["description"], maxsplit=1)
            operations = [op for op in self.operations if tag["name"] in op.spec["tags"]]
            yield tag["name"], heading, introduction, operations

    def parameter_link(self, name: str) -> str:
        parameter = self.components["parameters"][name]
        return link(f"`{parameter['name']}`", parameter_heading(parameter))

    def parameter_item(self, name: str) -> str:
        """A shared parameter gets its first sentence and a link to the rest."""
        parameter = self.components["parameters"][name]
        label, text = f"`{parameter['name']}`", parameter["description"]
        if self.parameter_uses[name] > 1:
            label = self.parameter_link(name)
            text = re.match(r"(RaftKV extension\.\s)?.*?\.(?=\s|$)", text, re.S)[0]
        kind = type_name(parameter["schema"]) if parameter["in"] == "query" else parameter["in"]
        return list_item(label, kind, text)

    def parameters(self, spec: Object) -> Blocks:
        names = [referenced_name(item) for item in spec.get("parameters", [])]
        groups = [group for group, members in PARAMETER_GROUPS.items() if set(members) <= set(names)]
        own, common = [], [link(group, "Shared parameters") for group in groups]
        for name in names:
            if self.parameter_uses[name] < COMMON_PARAMETER_USES:
                own.append(self.parameter_item(name))
            elif not any(name in PARAMETER_GROUPS[group] for group in groups):
                common.append(self.parameter_link(name))
        if common:
            own.append("- Common: " + ", ".join(common))
        if own:
            yield "**Parameters**"
            yield "\n".join(own)

    def responses(self, spec: Object) -> Blocks:
        errors = []
        for status, response in sorted(spec["responses"].items()):
            name = referenced_name(response)
            if not name:
                yield from message_blocks(f"Status {status}", response)
            elif status.startswith("2"):
                yield f"**Status {status}:** {link(name, f'{name} response')}"
            else:
                errors.append(link(f"{status} {name}", f"{name} response"))
        if errors:
            yield f"**Errors:** {', '.join(errors)}"

    def operation(self, operation: Operation) -> Blocks:
        spec = operation.spec
        yield f"## {spec['summary']}"
        yield f"`{operation.request}`"
        yield spec.get("description", "")
        yield from code_samples(spec)
        yield from self.parameters(spec)
        if body := spec.get("requestBody"):
            yield from message_blocks("Request body", body)
        yield from self.responses(spec)

    def shared_parameters(self) -> Blocks:
        yield "# Shared parameters"
        yield table(["Group", "Parameters"], [[group, ", ".join(map(self.parameter_link, members))]
                                              for group, members in PARAMETER_GROUPS.items()])
        for name, parameter in sorted(self.components["parameters"].items(), key=lambda p: p[0].lower()):
            if self.parameter_uses[name] > 1:
                yield f"## {parameter_heading(parameter)}"
                yield f"Type: {type_name(parameter['schema'])}."
                yield parameter["description"]

    def headers(self) -> Blocks:
        yield "# Response headers"
        for name, header in sorted(self.components["headers"].items()):
            yield f"## `{name}` header"
            yield f"Value: {type_name(header['schema'])}."
            yield header["description"]

    def shared_responses(self) -> Blocks:
        yield "# Shared responses"
        for name, response in sorted(self.components["responses"].items()):
            yield f"## {name} response"
            statuses = {status for _, spec in self.operations for status, use in spec["responses"].items()
                        if referenced_name(use) == name}
            yield from message_blocks("Status " + " or ".join(sorted(statuses)), response)

    def schemas(self) -> Blocks:
        yield "# Schemas"
        for name, schema in sorted(self.components["schemas"].items()):
            yield f"## {name} schema"
            if type_name(schema) != "object":
                yield f"Type: {type_name(schema)}."
            yield schema.get("description", "")
            yield fields(schema)
            if schema.get("example") and schema["type"] != "string":
                yield f"```json\n{format_json(schema['example'])}\n```"

    def overview(self) -> Blocks:
        introduction, _, conventions = self.document["info"]["description"].partition("\n## ")
        headings = [heading for _, heading, _, _ in self.topics()]
        headings += ["Shared parameters", "Response headers", "Shared responses", "Schemas"]
        yield PREAMBLE
        yield introduction
        yield "\n".join(f"- {link(heading, heading)}" for heading in headings)
        yield "## Conventions"
        yield "### " + conventions.replace("\n## ", "\n### ")

    def topic(self, heading: str, introduction: str, operations: list[Operation]) -> Blocks:
        yield f"# {heading}"
        yield introduction
        yield f"The API's {link('conventions', 'Conventions')} apply to every operation."
        yield table(["Operation", "Request"],
                    [[link(spec["summary"], spec["summary"]), f"`{request}`"]
                     for request, spec in operations])
        if any("x-codeSamples" in spec for _, spec in operations):
            yield SAMPLES_SETUP
        for operation in operations:
            yield from self.operation(operation)

    def pages(self) -> Iterator[tuple[str, Blocks]]:
        yield "api.md", self.overview()
        for name, heading, introduction, operations in self.topics():
            yield f"api/{name}.md", self.topic(heading, introduction, operations)
        yield "api/parameters.md", self.shared_parameters()
        yield "api/headers.md", self.headers()
        yield "api/responses.md", self.shared_responses()
        yield "api/schemas.md", self.schemas()


def resolve_links(page: str, text: str, places: dict[str, list[str]]) -> str:
    """Makes links relative to `page`. Until now, each is a path from the top of the source tree, or the
    anchor of a heading on any page of the reference. `places` maps those anchors to their paths."""
    def resolve(match: re.Match[str]) -> str:
        found = places.get(match[0], []) if match[0].startswith("#") else [match[0]]
        if len(found) != 1:
            sys.exit(f"api_docs.py: the link {match[0]} must match one heading, but matches {len(found)}")
        return match[0] if found[0].startswith(page) else os.path.relpath(found[0], os.path.dirname(page))
    return re.sub(r"(?<=\]\()[^):]+(?=\))", resolve, text)


def render(document: Object) -> dict[str, str]:
    pages = {name: "\n\n".join(block.strip() for block in (NOTICE, *blocks) if block) + "\n"
             for name, blocks in Reference(document).pages()}
    places = collections.defaultdict(list)
    for name, text in pages.items():
        prose = re.sub(r"```.*?```", "", text, flags=re.S)
        title, *sections = map(anchor, re.findall(r"^#+ (.*)", prose, re.M))
        places[title].append(f"docs/reference/{name}")
        for section in sections:
            places[section].append(f"docs/reference/{name}{section}")
    return {name: resolve_links(f"docs/reference/{name}", text, places) for name, text in pages.items()}


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit("usage: api_docs.py OPENAPI_FILE DIRECTORY")
    source, directory = map(Path, sys.argv[1:])
    pages = render(yaml.safe_load(source.read_text("utf-8")))
    (directory / "api").mkdir(exist_ok=True)
    for old in directory.glob("api/*.md"):
        old.unlink()
    for name, text in pages.items():
        (directory / name).write_text(text, "utf-8")


if __name__ == "__main__":
    main()
