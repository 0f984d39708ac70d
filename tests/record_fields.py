"""Every field of the record with two values, found by reflection, for tests that change each in turn."""

from typing import Any, Literal, NamedTuple, get_args, get_origin

from pydantic import ValidationError

from registry.design.record import DesignRecord, documents, labels

CANDIDATES = (
    ("alpha-one", "omega-two", "omega-two"),
    ("https://alpha.example/one", "https://omega.example/two", "https://omega.example/two"),
    ("P3D", "P11D", "11 days"),
    ("12.5", "49.90", "49.90"),
    (3, 7, "7"),
    (201, 207, "207"),
    (True, False, "No"),
    ("418", "451", "451"),
    ("4004", "4009", "4009"),
    ("2027-03-31", "2028-01-15", "2028-01-15"),
    ("UTC", "Asia/Tokyo", "Asia/Tokyo"),
    ("04:00 UTC", "05:30 Asia/Tokyo", "05:30 Asia/Tokyo"),
    ("3 days earlier", "4 days later", "4 days later"),
    ("a" * 64, "b" * 64, "b" * 64),
)


class FieldCase(NamedTuple):
    address: str
    old: Any
    new: Any
    words: str
    """How people read the new value."""

    @property
    def document_words(self):
        """The document writes an operation's type as GraphQL does."""
        return self.new if self.address.endswith(".graphql_type") else self.words

    def build_document(self, content, document=None):
        """Return a document with this content at the field, in lists with one row."""
        document = node = {} if document is None else document
        *steps, name = self.address.replace(".0", "[]").split(".")
        for step in steps:
            node = node.setdefault(step[:-2], [{}])[0] if step.endswith("[]") else node.setdefault(step, {})
        node[name] = content
        return document


def list_cases(part=DesignRecord, prefix=""):
    cases = []
    for name, info in part.model_fields.items():
        is_list = get_origin(info.annotation) is tuple
        if inner := documents.get_part_type(info.annotation):
            cases += list_cases(inner, f"{prefix}{name}.0." if is_list else f"{prefix}{name}.")
        else:
            cases.append(FieldCase(prefix + name, *choose_values(part, name, is_list)))
    return cases


def choose_values(part, name, is_list):
    scalar = get_args(part.model_fields[name].annotation)[0]
    if get_origin(scalar) is Literal:
        old, new = get_args(scalar)[:2]
        return old, new, labels.format_choice(new)
    if (part.model_fields[name].json_schema_extra or {}).get("language") == "json":
        return '{"maximum": 12.5}', '{"maximum": 49.90}', "49.90"
    for old, new, words in CANDIDATES:
        contents = ([old], [new]) if is_list else (old, new)
        try:
            part.model_validate({name: contents[1]})
        except ValidationError:
            continue
        return *contents, words
    raise AssertionError(f"No candidate fits {part.__name__}.{name}")


def build_full_document():
    """Return a document in which every field has its old value."""
    document: dict[str, Any] = {}
    for case in list_cases():
        case.build_document(case.old, document)
    return document
