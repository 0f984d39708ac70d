"""Each field has one name, whichever page or e-mail speaks of it. The fields are found by reflection."""

import pytest
from django.template import engines

from console.releases import settings_table
from registry.delivery.differences import compare_settings
from registry.delivery.document import compile_settings
from registry.demo.files import load_stories
from registry.design.change_sets.summaries import summarize
from registry.design.diff import Verdict
from registry.design.fields.specs import get_specs
from registry.design.record import DesignRecord, documents
from registry.design.record.field_names import NAMES, name_path
from registry.design.record.policy import LIVE_PARTS
from registry.document.blocks.listing import build_tree

SETTINGS = {f"{key}.{spec.name}": spec for key, part in LIVE_PARTS.items() for spec in get_specs(part)}


def iter_values(node):
    if node.is_value:
        yield node
    else:
        for child in [node.build_row()] if node.spec.kind == "items" else node:
            yield from iter_values(child)


def build_record(*paths):
    policy: dict[str, dict[str, object]] = {}
    for path in paths:
        part, name = path.split(".")
        policy.setdefault(part, {})[name] = SETTINGS[path].example
    return DesignRecord.model_validate({"contracts": [{"name": "api", "policy": policy}]})


def test_each_name_belongs_to_one_field_and_leaves_the_unit_to_the_value():
    nodes = list(iter_values(build_tree(DesignRecord())))

    assert len(set(NAMES.values()) & {node.label for node in nodes}) == len(NAMES)
    assert [node.label for node in nodes if node.spec.unit and f" {node.spec.unit} " in f"{node.label} "] == []


@pytest.mark.parametrize("path", SETTINGS)
def test_a_setting_has_the_same_name_everywhere(path):
    before, after, name = build_record(), build_record(path), NAMES[path]
    node = build_tree(after).descend(f"contracts.0.policy.{path}")
    [line] = summarize(before, after, Verdict()).lines
    served_changes = compare_settings(compile_settings(before, "staging"), compile_settings(after, "staging"))

    assert node.full_name == name
    assert name_path(node.pointer) == f"api › {name}"
    assert str(line).startswith(f"Contract › {name}: ")
    assert f"api › {name}" in [change.label for change in served_changes]
    assert line.label.startswith("Contract › Policy › "), "The API keeps its label."


def test_a_changed_setting_shows_its_choice_in_the_words_of_the_editor():
    nodes = iter_values(build_tree(DesignRecord()))
    choices = [choice for node in nodes for choice in node.spec.choices]
    nothing = compile_settings(DesignRecord(), "production")
    shown = set()
    for story in load_stories():
        served = compile_settings(documents.parse(story.steps[-1].document), "production")
        for change in compare_settings(nothing, served):
            if any(change.after == stored for stored, _ in choices):
                shown.add((change.path[-1], change.after, change.after_text))

    assert ("action", "fix_request", dict(choices)["fix_request"]) in shown
    assert {(name, text) for name, stored, text in shown if (stored, text) not in choices} == set()


def test_changed_close_codes_and_windows_are_shown_in_words():
    definition = {"close_codes": [{"code": "4001", "action": "start_new_session"}]}
    socket = {"name": "feed", "protocol": "websocket", "definition": definition}
    record = documents.parse({"contracts": [socket], "topics": [{"name": "paid"}], "deduplication": {"window": "P7D"}})
    changes = compare_settings(compile_settings(DesignRecord(), "staging"), compile_settings(record, "staging"))
    texts = {change.label: change.after_text for change in changes}

    assert texts["feed › Connection › Close code 4001 › Action"] == "Start a new session"
    assert "7 days" in texts.values() and "P7D" not in texts.values()


@pytest.mark.parametrize("path", SETTINGS)
def test_live_settings_hide_no_value(path):
    def draw(served):
        body = {"contracts": {"api": {key: served}}}
        return settings_table.build_blocks(body, body)

    key, name = path.split(".")
    examples = {spec.name: spec.example for spec in get_specs(LIVE_PARTS[key])}
    without = {other: example for other, example in examples.items() if other != name}
    [block] = draw({name: examples[name]})

    assert draw(examples) != draw(without)
    assert name in [value.name for group in block.groups + block.details for value in group.values]


@pytest.mark.parametrize(("words", "text"), [("", ""), ("A", "A"), ("AB", "A and B"), ("AB<", "A, B and &lt;")])
def test_lists_read_as_people_write_them(words, text):
    source = "{{ words|listed }}/{% for word in words %}{{ word }}{{ forloop|separator }}{% endfor %}"

    assert engines.all()[0].from_string(source).render({"words": list(words)}) == f"{text}/{text}"
