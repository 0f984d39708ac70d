"""A change at any place of a description is listed, unless it is on the documented list of things without effect."""

import copy
import random
import re
from pathlib import Path

import pytest
import yaml

from registry.design.record.findings import InvalidRecord
from tests.registry.design.compatibility.comparing import compare_texts

SAMPLES = Path(__file__).with_name("samples")
CHANGES_PER_SAMPLE = 80
DOCUMENTATION = {"info", "description", "summary", "title", "example", "examples", "tags", "x-codeSamples", "doc"}
VERSIONS = {"openapi", "swagger", "asyncapi", "$schema", "bindingVersion"}
NAMES_NOT_SENT = re.compile(r"messages?/(\w+/)?name$|put/parameters/0/name$")
SAME_MEANING = re.compile(r"(size|parameters/1)/type$|schemaFormat$|/channel/\w{6}$|ask/action$")
"""A type that `items` implies, a version of a format, a keyword beside a reference, and the default action."""
NAMES = ("paths", "callbacks", "done", "variables", "parameters", "operations", "dependentRequired")
"""The keys in these objects are names, so an unknown one with a meaningless value declares nothing."""
CATALOGUES = re.compile(
    r"(^|/)(components(/\w+)?|definitions|\$defs|securityDefinitions)/\w+$|(flows/\w+|Definitions/\w+)/scopes"
)
"""What is declared here has no effect until something uses it."""


def iter_places(value, path=()):
    yield path, value
    members = value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ()
    for step, member in members:
        yield from iter_places(member, (*path, step))


def change_tree(original, chance):
    """Add an unknown keyword, change a value or its type, or remove a value. Return the tree and the place."""
    tree = copy.deepcopy(original)
    path, value = chance.choice(list(iter_places(tree)))
    if isinstance(value, dict):
        keyword = chance.choice(["", "x-"]) + "".join(chance.choices("bcfhjkqvw", k=6))
        value[keyword] = chance.choice([7, "some", {"limit": 7}])
        return tree, (*path, keyword)
    holder = tree
    for step in path[:-1]:
        holder = holder[step]
    if isinstance(value, list) or chance.random() < 0.3:
        del holder[path[-1]]
    elif isinstance(value, bool):
        holder[path[-1]] = chance.choice([not value, "perhaps"])
    else:
        holder[path[-1]] = f"{value}z" if isinstance(value, str) else chance.choice([value + 1, str(value + 1)])
    return tree, path


def is_without_effect(path):
    pointer = re.sub(r"x-(?=\w{6}$)", "", "/".join(map(str, path)))
    if len(path) > 1 and path[-2] in NAMES and re.fullmatch(r"(x-)?[bcfhjkqvw]{6}", str(path[-1])):
        return True
    return bool(
        SAME_MEANING.search(pointer)
        or (DOCUMENTATION | VERSIONS) & set(path)
        or NAMES_NOT_SENT.search(pointer)
        or CATALOGUES.search(pointer)
    )


def list_effects(old, new, filename):
    try:
        return compare_texts(old, new, filename)
    except InvalidRecord:
        return ["refused"]


@pytest.mark.long("review")
@pytest.mark.parametrize("name", ["openapi", "swagger", "asyncapi-2", "asyncapi-3", "schema", "avro"])
def test_random_change_to_a_tree_is_listed_or_without_effect(name):
    original = yaml.safe_load((SAMPLES / f"{name}.yaml").read_text())
    chance = random.Random(name)
    changes = [change_tree(original, chance) for _ in range(CHANGES_PER_SAMPLE)]
    relevant = [(tree, path) for tree, path in changes if not is_without_effect(path)]
    assert len(relevant) > CHANGES_PER_SAMPLE / 2
    assert [path for tree, path in relevant if not list_effects(original, tree, "api.json")] == []


def change_text(text, chance, marks):
    """Change one word or number, remove a line, or put an unknown option or directive where `marks` allow one."""
    pattern, replacement = chance.choice(
        [(r"\b[A-Za-z_]\w*", r"\g<0>z"), (r"\b\d+\b", r"\g<0>1"), (r"(?m)^  .*[^{]\n", ""), *marks]
    )
    match = chance.choice(list(re.finditer(pattern, text)))
    line = text[text.rfind("\n", 0, match.start()) + 1 :].partition("\n")[0]
    return text[: match.start()] + match.expand(replacement) + text[match.end() :], line


@pytest.mark.long("review")
@pytest.mark.parametrize(
    ("filename", "marks"),
    [
        (
            "yard.proto",
            [(r"(?m)(?<=\d);$", " [(some.mark) = 7];"), (r"(?m)(?<!= )\{$|^package .*", r"\g<0> option (some).b = 7;")],
        ),
        ("yard.graphql", [(r"(?m)(?<=[\w!\]])(?= \{$|$|\):)", " @some(limit: 7)")]),
    ],
)
def test_random_change_to_a_source_is_listed_or_without_effect(filename, marks):
    original = (SAMPLES / filename).read_text()
    chance = random.Random(filename)
    changes = [change_text(original, chance, marks) for _ in range(CHANGES_PER_SAMPLE)]
    relevant = [(text, line) for text, line in changes if not re.match(r"\s*(import|//|#|description:)", line)]
    assert len(relevant) > CHANGES_PER_SAMPLE / 2
    assert [(line, text) for text, line in relevant if not list_effects(original, text, filename)] == []


@pytest.mark.parametrize("name", ["openapi", "swagger", "asyncapi-2", "asyncapi-3", "schema", "avro"])
def test_documentation_and_order_are_no_change(name):
    text = (SAMPLES / f"{name}.yaml").read_text()
    reordered = yaml.safe_dump(yaml.safe_load(text.replace("Words", "Other words")), sort_keys=True)
    assert "Other words" in reordered
    assert compare_texts(text, reordered, "api.yaml") == []


@pytest.mark.parametrize("filename", ["yard.proto", "yard.graphql"])
def test_comments_and_layout_are_no_change(filename):
    text = (SAMPLES / filename).read_text()
    assert compare_texts(text, text.replace("Words", "Other words").replace("\n", "\n\n "), filename) == []


def test_harmless_change_does_not_hide_an_unknown_one_beside_it():
    old = (SAMPLES / "openapi.yaml").read_text()
    new = old.replace("x-quota: 5", "x-quota: 1\n      deprecated: true")
    assert [(effect.verdict, str(effect), effect.reaches) for effect in compare_texts(old, new, "api.yaml")] == [
        ("harmless", "PUT /slots/{id}: the operation is deprecated.", ("PUT /slots/{id}",)),
        (
            "not_compared",
            "PUT /slots/{id}: the operation changed in x-quota. The registry has no rule for this keyword.",
            ("PUT /slots/{id}",),
        ),
    ]
