"""Generates docs/reference/api.md from openapi.yaml and writes the page to standard output.

    api_docs.py OPENAPI_FILE

`make update-api-docs` updates the page, and scripts/check-api-docs fails when the page is out of date.
"""
import collections
import json
import re
import sys
from typing import Any, Iterator, NamedTuple

import yaml

Object = dict[str, Any]
Blocks = Iterator[str]  # Markdown paragraphs, headings, tables and code blocks

# A parameter of at least this many operations is listed apart from an operation's own parameters.
COMMON_PARAMETER_USES = 25
EXAMPLE_WIDTH = 110
PREAMBLE = """\
<!-- Generated from openapi.yaml. Do not edit this page; edit that file and run `make update-api-docs`. -->

# HTTP API reference

This page is generated from the OpenAPI document [openapi.yaml](openapi.yaml)."""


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
    if "oneOf" in schema:
        return " or ".join(map(type_name, schema["oneOf"]))
    if "enum" in schema:
        return " or ".join(f"`{value}`" for value in schema["enum"])
    text = {"binary": "bytes", "byte": "base64 string"}.get(schema.get("format", ""), schema["type"])
    if schema.get("items"):
        text = "array of " + type_name(schema["items"])
    if "additionalProperties" in schema:
        text = "map of " + type_name(schema["additionalProperties"])
    return text + (", or null" if schema.get("nullable") else "")


def field_rows(schema: Object, prefix: str = "") -> Iterator[list[str]]:
    """Yields a row for each field, including the fields of nested objects that have no schema name."""
    if "items" in schema:
        yield from field_rows(schema["items"], prefix.removesuffix(".") + "[].")
    for name, field in schema.get("properties", {}).items():
        required = "yes" if name in schema.get("required", []) else "no"
        yield [f"`{prefix}{name}`", type_name(field), required, field.get("description", "")]
        yield from field_rows(field, f"{prefix}{name}.")


def fields(schema: Object) -> Blocks:
    if rows := list(field_rows(schema)):
        yield table(["Field", "Type", "Required", "Description"], rows)
    elif required := schema.get("items", schema).get("required"):
        yield "Required fields: " + ", ".join(f"`{name}`" for name in required) + "."


def body_type(message: Object) -> str:
    return "; ".join(f"{type_name(media['schema'])} (`{name.partition(';')[0]}`)"
                     for name, media in message.get("content", {}).items())


def examples(title: str, message: Object) -> Blocks:
    for name, media in message.get("content", {}).items():
        cases = [{"value": media["example"]}] if "example" in media else media.get("examples", {}).values()
        is_json = name == "application/json"
        parts = []
        for case in cases:
            text = format_json(case["value"]) if is_json else case["value"].rstrip()
            parts.append(f"# {case['summary']}\n{text}" if "summary" in case else text)
        if parts:
            is_labeled = any("summary" in case for case in cases)
            language = "json" if is_json and not is_labeled else "text"
            yield f"{title}{'s' if len(parts) > 1 else ''}:"
            yield f"```{language}\n" + ("\n\n" if is_labeled else "\n").join(parts) + "\n```"


def header_links(response: Object) -> str:
    links = [link(f"`{name}`", f"{name} header") for name in response.get("headers", {})]
    return f"Headers: {', '.join(links)}." if links else ""


def parameter_heading(parameter: Object) -> str:
    return f"`{parameter['name']}` {parameter['in']} parameter"


def parameter_type(parameter: Object) -> str:
    return "flag" if parameter["schema"].get("type") == "boolean" else type_name(parameter["schema"])


class Page:
    def __init__(self, document: Object) -> None:
        self.document = document
        self.components = document["components"]
        self.operations = [Operation(f"{method.upper()} {path}", spec)
                           for path, methods in document["paths"].items() for method, spec in methods.items()]
        self.parameter_uses = collections.Counter(
            referenced_name(item) for _, spec in self.operations for item in spec.get("parameters", []))

    def topics(self) -> Iterator[tuple[str, str, list[Operation]]]:
        """Yields the heading, the introduction and the operations of each tag."""
        for tag in self.document["tags"]:
            heading, introduction = re.split(r"\.\s", tag["description"], maxsplit=1)
            yield heading, introduction, [op for op in self.operations if tag["name"] in op.spec["tags"]]

    def parameter_summary(self, name: str) -> list[str]:
        """Returns a table row. A shared parameter gets its first sentence and a link to the rest."""
        parameter = self.components["parameters"][name]
        label, text = f"`{parameter['name']}`", parameter["description"]
        if self.parameter_uses[name] > 1:
            label = link(label, parameter_heading(parameter))
            text = re.match(r"(RaftKV extension\.\s)?.*?\.(?=\s|$)", text, re.S)[0]
        return [label, parameter["in"], parameter_type(parameter), text]

    def parameters(self, spec: Object) -> Blocks:
        rows, common = [], []
        for name in map(referenced_name, spec.get("parameters", [])):
            row = self.parameter_summary(name)
            if self.parameter_uses[name] >= COMMON_PARAMETER_USES:
                common.append(row[0])
            else:
                rows.append(row)
        if rows:
            rows.sort(key=lambda row: row[1] != "path")
            yield table(["Parameter", "In", "Type", "Description"], rows)
        if common:
            yield f"**Common parameters:** {', '.join(common)}."

    def responses(self, spec: Object) -> Blocks:
        rows, errors = [], []
        for status, response in sorted(spec["responses"].items()):
            name = referenced_name(response)
            if name and not status.startswith("2"):
                errors.append(link(f"{status} {name}", f"{name} response"))
                continue
            response = self.components["responses"].get(name, response)
            label = link(status, f"{name} response") if name else status
            rows.append([label, body_type(response), f"{response['description']} {header_links(response)}"])
        yield table(["Status", "Body", "Description"], rows)
        for status, response in sorted(spec["responses"].items()):
            yield from examples(f"Status {status} example", response)
        if errors:
            yield f"**Errors:** {', '.join(errors)}."

    def operation(self, operation: Operation) -> Blocks:
        spec = operation.spec
        yield f"### {spec['summary']}"
        yield f"`{operation.request}`"
        yield spec.get("description", "")
        yield from self.parameters(spec)
        if body := spec.get("requestBody"):
            yield f"**Request body:** {body_type(body)}. {body.get('description', '')}"
            yield from examples("Request example", body)
        yield from self.responses(spec)

    def shared_definitions(self) -> Blocks:
        yield "## Shared parameters"
        for name, parameter in sorted(self.components["parameters"].items(), key=lambda p: p[0].lower()):
            if self.parameter_uses[name] > 1:
                yield f"### {parameter_heading(parameter)}"
                yield f"Type: {parameter_type(parameter)}."
                yield parameter["description"]
        yield "## Response headers"
        for name, header in sorted(self.components["headers"].items()):
            yield f"### `{name}` header"
            yield f"Value: {type_name(header['schema'])}."
            yield header["description"]
        yield "## Shared responses"
        for name, response in sorted(self.components["responses"].items()):
            yield f"### {name} response"
            yield response["description"]
            yield header_links(response)
            yield from examples("Example", response)
        yield "## Schemas"
        for name, schema in sorted(self.components["schemas"].items()):
            yield f"### {name} schema"
            yield f"Type: {type_name(schema)}."
            yield schema.get("description", "")
            yield from fields(schema)
            if schema.get("example") and schema["type"] != "string":
                yield f"```json\n{format_json(schema['example'])}\n```"

    def blocks(self) -> Blocks:
        introduction, _, conventions = self.document["info"]["description"].partition("\n## ")
        sections = ["Conventions", "Shared parameters", "Response headers", "Shared responses", "Schemas"]
        yield PREAMBLE
        yield introduction
        yield "## Index"
        yield f"General sections: {', '.join(link(name, name) for name in sections)}."
        for heading, _, operations in self.topics():
            yield table([link(heading, heading), "Request"],
                        [[link(spec["summary"], spec["summary"]), f"`{request}`"]
                         for request, spec in operations])
        yield "## Conventions"
        yield "### " + conventions.replace("\n## ", "\n### ")
        for heading, introduction, operations in self.topics():
            yield f"## {heading}"
            yield introduction
            for operation in operations:
                yield from self.operation(operation)
        yield from self.shared_definitions()


def render(document: Object) -> str:
    page = "\n\n".join(block.strip() for block in Page(document).blocks() if block) + "\n"
    anchors = collections.Counter(map(anchor, re.findall(r"^##+ (.*)", page, re.M)))
    for target in re.findall(r"\]\((#[^)]*)\)", page):
        if anchors[target] != 1:
            sys.exit(f"api_docs.py: the link {target} must match one heading, but matches {anchors[target]}")
    # Links in openapi.yaml are relative to the top of the source tree; the page is in docs/reference.
    page = page.replace("](docs/reference/", "](").replace("](docs/", "](../")
    return page.replace("](openapi.yaml", "](../../openapi.yaml")


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit("usage: api_docs.py OPENAPI_FILE")
    with open(sys.argv[1], encoding="utf-8") as file:
        sys.stdout.buffer.write(render(yaml.safe_load(file)).encode())


if __name__ == "__main__":
    main()
