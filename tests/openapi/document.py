"""Validates responses against openapi.yaml. Unlike a client, it rejects fields that are not declared."""
import json
import re
from collections.abc import Iterator
from typing import Any
from urllib.parse import quote, urlencode

import yaml
from jsonschema import Draft7Validator
from jsonschema.exceptions import best_match


def integers(item: Any, name: str = "") -> Iterator[tuple[str, dict[str, Any]]]:
    """Yields each integer schema with the name of its field, parameter or header."""
    if isinstance(item, list):
        for part in item:
            yield from integers(part, name)
    elif isinstance(item, dict):
        if item.get("type") == "integer":
            yield name, item
        for key, part in item.items():
            is_keyword = key in ("schema", "items", "anyOf", "additionalProperties")
            yield from integers(part, name if is_keyword else key)


class Document:
    def __init__(self, path):
        self.root = yaml.load(path.read_text(), yaml.CSafeLoader)
        # The longest fixed part decides. A parameter is always the rest of the path.
        self.paths = [(re.compile(re.sub(r"\{.*", ".*", template)), self.root["paths"][template])
                      for template in sorted(self.root["paths"], key=lambda each: -len(each.split("{")[0]))]

    def resolve(self, item):
        if "$ref" not in item:
            return item
        *_, section, name = item["$ref"].split("/")
        return self.root["components"][section][name]

    def closed_schema(self, schema):
        """Converts an OpenAPI schema to a JSON Schema without references that allows no other fields."""
        schema = dict(self.resolve(schema))
        if schema.keys() <= {"description"}:
            return {}  # any value
        if schema.pop("nullable", False):
            return {"if": {"type": "null"}, "else": self.closed_schema(schema)}
        for keyword in schema.keys() & {"items", "additionalProperties"}:
            schema[keyword] = self.closed_schema(schema[keyword])
        if "anyOf" in schema:
            return {"anyOf": [self.closed_schema(part) for part in schema["anyOf"]]}
        fields = {name: self.closed_schema(field) for name, field in schema.get("properties", {}).items()}
        for part in map(self.closed_schema, schema.pop("allOf", [])):
            fields |= part["properties"]
            schema |= {"type": "object", "required": schema.get("required", []) + part.get("required", [])}
        return {"additionalProperties": False, **schema, "properties": fields}

    def operation(self, method, path):
        """Returns None for an unknown path or method."""
        methods = next((methods for pattern, methods in self.paths if pattern.fullmatch(path)), {})
        return methods.get(method.lower())

    def prefilled_request(self, method: str, path: str) -> tuple[str, dict[str, str], str | None]:
        """The target, headers and body of "Try it out". Swagger UI fills in every example and default, also
        of optional parameters. It selects the first media type, and leaves a file upload empty."""
        operation, body = self.root["paths"][path][method], None
        values: dict[str, dict[str, str]] = {"path": {}, "query": {}, "header": {}}
        for parameter in map(self.resolve, operation["parameters"]):
            schema = self.resolve(parameter["schema"])
            candidates = [*(each["value"] for each in parameter.get("examples", {}).values()),
                          parameter.get("example"), schema.get("example"), schema.get("default")]
            if (value := next((each for each in candidates if each is not None), None)) is not None:
                values[parameter["in"]][parameter["name"]] = str(value)
        for name, media in list(operation.get("requestBody", {}).get("content", {}).items())[:1]:
            values["header"]["Content-Type"] = name
            body = None if media["schema"].get("format") == "binary" else json.dumps(media["example"])
        path = path.format(**{name: quote(value, safe="") for name, value in values["path"].items()})
        return f"{path}?{urlencode(values['query'])}", values["header"], body

    def json_operations(self):
        """The IDs of the operations that return JSON when they succeed."""
        return {spec["operationId"] for _, methods in self.paths for spec in methods.values()
                if "application/json" in self.resolve(spec["responses"].get("200", {})).get("content", {})}

    def response_schemas(self):
        return [(spec["operationId"], media["schema"])
                for _, methods in self.paths for spec in methods.values()
                for response in spec["responses"].values()
                for media in self.resolve(response).get("content", {}).values()]

    def problems(self, operation, status, content_type, body):
        if str(status) not in operation["responses"]:
            return ["the status is not declared"]
        response = self.resolve(operation["responses"][str(status)])
        if response.get("x-may-be-empty") and not body and not content_type:
            return []
        content = response.get("content", {})
        schemas = {name.partition(";")[0]: media["schema"] for name, media in content.items()}
        media_type = content_type.partition(";")[0]
        if media_type not in schemas:
            return [f"the media type {media_type!r} is not declared"] if body or schemas else []
        if media_type != "application/json":
            return []
        validator = Draft7Validator(self.closed_schema(schemas[media_type]))
        errors = (best_match([error]) for error in validator.iter_errors(json.loads(body)))
        return [f"{error.json_path}: {error.message[-200:]}" for error in errors]
