"""Converts schemas of OpenAPI and AsyncAPI to self-contained JSON Schema 2020-12.

References are replaced by their content, and recursive ones are kept in $defs.
"""

import re
from typing import Any

from registry.design.definitions import schemas
from registry.design.secret_text import SECRET

from ..base import Path
from ..coercion import as_dict, make_unique, to_json_text
from ..reading.source import Source, format_reference
from ..report import ImportReport
from .schema_names import SchemaNames

MAX_NODES = 4_000
"""The maximum number of values that are inlined in one schema. Beyond that, references to $defs are kept."""
MAX_TOTAL_NODES = 150_000
"""The maximum number of values in all schemas of one import."""
MAX_DEPTH = 60
MAX_TOTAL_LENGTH = 1_500_000
"""The maximum length, in characters, of all schemas and examples of one import. A record can have 2,000,000 bytes."""
_STRING_CONTENT = re.compile(r'(?:[^"\\]++|\\.)++')
_FOREIGN_PATTERN = re.compile(r"(?<!\\)(?:\\[pPux]\{|\\[ckhzQR]|\(\?<[A-Za-z_]|\[\^\](?!.*\])|\[[^\[\]]*\\[wds]-[^\]])")
"""What JavaScript and Java allow in a regular expression, but Python doesn't."""
ONE_EXAMPLE = "A record has one example of a body. The others stay in the file."
DROPPED = ("xml", "discriminator", "externalDocs", "nullable", "x-nullable", "x-parser-schema-id")


class Schemas:
    """Converts the schemas and examples of one import, and counts them against its limits."""

    def __init__(self, source: Source, report: ImportReport) -> None:
        self._source = source
        self._report = report
        self._schema_names = SchemaNames(source.value)
        self._total_length = 0
        self._nodes = 0
        self._texts_by_reference: dict[str, str | None] = {}

    def dump_schema(self, schema: Any, path: Path) -> str | None:
        """Return a schema as text. If it is too long, report that and return None."""
        if self._nodes > MAX_TOTAL_NODES:
            self._report.note_left_out(path, "The schemas of this file are too large together: import a part of it.")
            return None
        return self._accept_within_limit(self._inline(schema, path), path, "schema")

    def _inline(self, schema: Any, path: Path) -> str | None:
        """Return the self-contained schema as text. A schema that is only a reference is converted once."""
        reference = schema.get("$ref") if isinstance(schema, dict) and len(schema) == 1 else None
        if isinstance(reference, str) and reference in self._texts_by_reference:
            return self._texts_by_reference[reference]
        inliner = _Inliner(self._source, self._schema_names, self._report, path)
        text = to_json_text(inliner.inline_all(schema))
        self._nodes += inliner.nodes
        if isinstance(reference, str):
            self._texts_by_reference[reference] = text
        return text

    def dump_value(self, value: Any, path: Path, what: str) -> str | None:
        """Return data as JSON text, within the limits of a record."""
        return self._accept_within_limit(to_json_text(value), path, what)

    def _accept_within_limit(self, text: str | None, path: Path, what: str) -> str | None:
        if text is None or self._total_length + len(text) > MAX_TOTAL_LENGTH:
            self._report.note_left_out(path, f"The {what} is too long to be kept in a record.")
            return None
        self._total_length += len(text)
        masked = mask_secrets(text)
        if masked != text:
            self._report.note_left_out(path, f"Text in the {what} that looks like a secret was replaced by <secret>.")
        return masked

    def follow(self, value: Any, path: Path) -> tuple[Any, Path]:
        """Follow the `$ref`s of `value`, and return the target with its location. Report a broken reference and return
        None.
        """
        for _ in range(20):
            if not isinstance(value, dict) or not isinstance(value.get("$ref"), str):
                return value, path
            target = self._source.resolve(value["$ref"])
            if target is None:
                self._report.note_left_out(path, describe_broken_reference(value["$ref"]))
                return None, path
            value, path = target
        self._report.note_left_out(path, "This reference is circular.")
        return None, path


def mask_secrets(text: str) -> str:
    """Replace sample keys and passwords, which a record must not contain, up to the end of their JSON string."""
    if not SECRET.search(text):
        return text
    return _STRING_CONTENT.sub(lambda match: _mask_from_secret(match[0]), text)


def _mask_from_secret(text: str) -> str:
    secret = SECRET.search(text)
    return text[: secret.start()].rstrip("\\") + "<secret>" if secret else text


def describe_broken_reference(reference: str) -> str:
    """Explain why a reference was not followed."""
    if (original := format_reference(reference)) != reference:
        return f"{original[:200]} is not in that file: add it, or remove the reference."
    if reference.startswith("#"):
        return f"{reference[:200]} is not in this file: add it, or remove the reference."
    return f"{reference[:200]} is in another file, which is not fetched. Import both files together."


def find_example_problem(schema: str | None, example: str) -> str:
    """Return why an example is invalid for its schema, or an empty string if it is valid or unknown."""
    if schema is None or schemas.read(schema).problem or schemas.find_problem(schema):
        return ""
    return "; ".join(schemas.compare(schema, example).wrong[:1])


class _Inliner:
    """Converts one schema to a self-contained one."""

    def __init__(self, source: Source, schema_names: SchemaNames, report: ImportReport, path: Path) -> None:
        self._schema_names = schema_names
        self._source = source
        self._report = report
        self._path = path
        self.nodes = 0
        self._names: dict[str, str] = {}
        self._used_names: set[str] = set()
        self._pending: list[str] = []

    def inline_all(self, schema: Any) -> Any:
        converted = self._convert(schema, (), 0)
        definitions = {}
        while self._pending:
            reference = self._pending.pop()
            resolved = self._source.resolve(reference)
            target = resolved[0] if resolved else {}
            definitions[self._names[reference]] = self._convert(target, (reference,), 0)
        if definitions and isinstance(converted, dict):
            converted["$defs"] = {**converted.get("$defs", {}), **dict(sorted(definitions.items()))}
        return converted

    def _convert(self, value: Any, chain: tuple[str, ...], depth: int) -> Any:
        """`chain` has the references that are being inlined around this value."""
        self.nodes += 1
        if depth > MAX_DEPTH:
            return {}
        if isinstance(value, list):
            return [self._convert(element, chain, depth + 1) for element in value]
        if not isinstance(value, dict):
            return value
        if isinstance(value.get("$ref"), str):
            return self._convert_reference(value, chain, depth)
        fields = {name: child for name, child in value.items() if name not in DROPPED}
        converted = {name: self._convert_field(name, child, chain, depth) for name, child in fields.items()}
        _apply_discriminator(value, converted)
        # References are resolved by now. An inner $id would change what those to $defs mean.
        if isinstance(identifier := converted.get("$id"), str) and (depth > 1 or "#" in identifier[:-1]):
            del converted["$id"]
        if isinstance(pattern := converted.get("pattern"), str) and _FOREIGN_PATTERN.search(pattern):
            converted["x-pattern"] = converted.pop("pattern")
            self._report.note_left_out(
                self._path, f"The pattern {pattern[:200]} can't be checked: it is kept as x-pattern."
            )
        return _upgrade_keywords(converted, nullable=value.get("nullable", value.get("x-nullable")) is True)

    def _convert_field(self, name: str, value: Any, chain: tuple[str, ...], depth: int) -> Any:
        if name in ("example", "examples", "default", "enum", "const"):
            return self._source.follow(value)
        if name in ("properties", "patternProperties", "$defs", "definitions") and isinstance(value, dict):
            if isinstance(value.get("$ref"), str):
                return self._include_properties(value, chain, depth)
            return {key: self._convert(schema, chain, depth + 1) for key, schema in value.items()}
        return self._convert(value, chain, depth + 1)

    def _include_properties(self, value: dict[str, Any], chain: tuple[str, ...], depth: int) -> dict[str, Any]:
        """Read `properties: {$ref: …}`, which bundlers accept."""
        reference = value["$ref"]
        properties = self._source.follow(value)
        if not isinstance(properties, dict) or "$ref" in properties or reference in chain or self.nodes > MAX_NODES:
            self._report.note_left_out(
                self._path, f"The properties in {format_reference(reference)[:200]} could not be included."
            )
            return {}
        return {name: self._convert(schema, (*chain, reference), depth + 1) for name, schema in properties.items()}

    def _find_pointer(self, value: dict[str, Any]) -> str:
        """Resolve a `$ref`. A `file:` URL usually means the same file, as the comparison of descriptions assumes."""
        reference = self._schema_names.to_pointer(value["$ref"])
        address, _, fragment = reference.partition("#")
        if address.startswith("file:") and fragment:
            target = self._source.resolve(f"#{fragment}")
            if target and target[0] is not value:
                self._report.note_guessed(self._path, "", f"{address[:200]} is read as this file.")
                return f"#{fragment}"
        return reference

    def _convert_reference(self, value: dict[str, Any], chain: tuple[str, ...], depth: int) -> Any:
        reference = self._find_pointer(value)
        resolved = self._source.resolve(reference)
        if resolved is None:
            self._report.note_left_out(self._path, describe_broken_reference(reference))
            return {"$comment": describe_broken_reference(reference)}
        siblings = {name: sibling for name, sibling in value.items() if name in ("description", "title", "default")}
        if reference in chain or reference in self._names or self.nodes > MAX_NODES or len(chain) > 20:
            return {"$ref": f"#/$defs/{self._register_name(reference)}", **siblings}
        converted = self._convert(resolved[0], (*chain, reference), depth + 1)
        return {**converted, **siblings} if isinstance(converted, dict) else converted

    def _register_name(self, reference: str) -> str:
        if reference not in self._names:
            short = re.sub(r"[^\w.-]", "_", reference.rpartition("/")[2])
            self._names[reference] = make_unique(short[:100] or "root", self._used_names)
            self._pending.append(reference)
        return self._names[reference]


def _apply_discriminator(schema: dict[str, Any], converted: dict[str, Any]) -> None:
    """Express a discriminator in JSON Schema: each alternative allows only its own names in that property."""
    discriminator = as_dict(schema.get("discriminator"))
    name, mapping = discriminator.get("propertyName"), as_dict(discriminator.get("mapping"))
    for choices in ("oneOf", "anyOf"):
        # Beyond the maximum depth, the converted value is not a list.
        if isinstance(name, str) and isinstance(schema.get(choices), list) and isinstance(converted[choices], list):
            pairs = zip(schema[choices], converted[choices], strict=True)
            converted[choices] = [_restrict_discriminator(choice, raw, name, mapping) for raw, choice in pairs]


def _restrict_discriminator(choice: Any, raw: Any, name: str, mapping: dict[str, Any]) -> Any:
    reference = raw.get("$ref") if isinstance(raw, dict) else None
    if not isinstance(reference, str) or not isinstance(choice, dict):
        return choice
    short = reference.rpartition("/")[2]
    names = [key for key, target in mapping.items() if target in (reference, short)] or [short]
    properties = as_dict(choice.get("properties"))
    restricted = as_dict(properties.get(name)) | {"enum": names}
    return choice | {"properties": properties | {name: restricted}}


def _upgrade_keywords(schema: dict[str, Any], *, nullable: bool) -> dict[str, Any]:
    """Convert keywords of OpenAPI 3.0 and earlier drafts to those of JSON Schema 2020-12."""
    if isinstance(schema.get("items"), list):
        if positions := schema.pop("items"):
            schema["prefixItems"] = positions
        if "additionalItems" in schema:
            schema["items"] = schema.pop("additionalItems")
    if schema.get("type") == "file":
        schema |= {"type": "string", "format": "binary"}
    if "example" in schema:
        example = schema.pop("example")
        schema.setdefault("examples", [example])
    for limit, exclusive in (("minimum", "exclusiveMinimum"), ("maximum", "exclusiveMaximum")):
        if isinstance(schema.get(exclusive), bool) and schema.pop(exclusive) and limit in schema:
            schema[exclusive] = schema.pop(limit)
    return _allow_null(schema) if nullable else schema


def _allow_null(schema: dict[str, Any]) -> dict[str, Any]:
    if isinstance(schema.get("enum"), list) and None not in schema["enum"]:
        schema["enum"] = [*schema["enum"], None]
    if isinstance(schema.get("type"), str):
        schema["type"] = [schema["type"], "null"]
    elif "type" not in schema and "enum" not in schema:
        return {"anyOf": [schema, {"type": "null"}]}
    return schema
