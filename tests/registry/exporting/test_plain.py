"""A design record is unchanged after export to YAML or JSON and import."""

import json
from pathlib import Path

import pytest
import yaml
from hypothesis import given
from jsonschema import Draft202012Validator

from registry.design.record import DesignRecord, documents
from registry.design.untrusted import parse_untrusted
from registry.exporting.yaml_json import write_json, write_yaml
from registry.importers import read
from server.places import PROJECT
from tests.strategies import records

DEMO = PROJECT / "registry" / "demo" / "integrations"
SCHEMA = Draft202012Validator(documents.build_json_schema())


@pytest.mark.long("document")
@given(records())
def test_any_record_survives_a_round_trip(record: DesignRecord) -> None:
    document = documents.dump(record)
    assert json.loads(write_json(record)) == document
    assert parse_untrusted(write_yaml(record), "yaml") == document


@pytest.mark.long("document")
@given(records())
def test_export_matches_the_published_schema_and_is_stable(record: DesignRecord) -> None:
    normalized = documents.parse(documents.dump(record))
    for text in (write_json(normalized), write_yaml(normalized)):
        assert list(SCHEMA.iter_errors(yaml.safe_load(text))) == []
    assert write_json(documents.parse(json.loads(write_json(normalized)))) == write_json(normalized)
    assert write_yaml(documents.parse(yaml.safe_load(write_yaml(normalized)))) == write_yaml(normalized)


@pytest.mark.slow
@pytest.mark.parametrize("path", sorted(DEMO.glob("*.yaml")), ids=lambda path: str(path.stem))
def test_every_demo_record_survives_a_round_trip(path: Path) -> None:
    document = documents.dump(documents.parse(yaml.safe_load(path.read_text())["document"]))
    for text in (write_json(documents.parse(document)), write_yaml(documents.parse(document))):
        assert list(SCHEMA.iter_errors(yaml.safe_load(text))) == []
        assert read(text).document == document


def test_values_ambiguous_between_yaml_versions_are_quoted() -> None:
    record = documents.parse({"overview": {"project": "1e5", "purpose": "no"}, "parties": [{"contact": "08"}]})
    text = "overview:\n  project: '1e5'\n  purpose: 'no'\nparties:\n- contact: '08'\n"
    assert write_yaml(record) == text
    assert read(text).document == documents.dump(record)


def test_longer_texts_are_blocks() -> None:
    record = documents.parse({"overview": {"purpose": "One\ntwo"}})
    assert write_yaml(record) == "overview:\n  purpose: |-\n    One\n    two\n"


def test_unicode_line_breaks_are_not_folded() -> None:
    record = documents.parse({"overview": {"purpose": "\\\x85a\u2028 b"}})
    assert write_yaml(record) == 'overview:\n  purpose: "\\\\\\Na\\L b"\n'
    assert read(write_yaml(record)).document == documents.dump(record)
