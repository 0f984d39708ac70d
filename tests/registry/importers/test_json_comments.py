"""Comments in JSON stay in the record, and mean nothing to programs."""

import json

import pytest

from registry.design.definitions import schemas
from registry.design.record import documents, pointers
from registry.design.rules import check
from registry.document.pasted import curl
from tests.registry.design.rules.filled_template import edit
from tests.registry.exporting.samples import export

COMMENTED = '{"url": "https://a.example/*b*/", // the "page\n/* in\ncents */ "amount": 5}'


def test_comments_are_skipped_outside_of_strings() -> None:
    assert schemas.read(COMMENTED).value == {"url": "https://a.example/*b*/", "amount": 5}
    assert schemas.read("{} /* not closed").problem


def test_curl_keeps_a_body_with_comments() -> None:
    operation = curl.read_operation(f"curl https://a.example/pay -d '{COMMENTED}'")
    assert json.loads(operation.fields["request_example"])["amount"] == 5
    assert operation.remarks == ["The comments in the body were left out."]


@pytest.mark.slow
def test_comments_change_no_finding_and_no_file_for_tools() -> None:
    plain = commented = edit({})
    for pointer, text in pointers.iter_texts(plain):
        if text.startswith("{"):
            commented = documents.replace_value(commented, pointer, "// {a}\n" + text)
    assert commented != plain
    assert check(commented) == check(plain)
    for name in ("openapi", "asyncapi", "cloudevents"):
        assert export(name, commented) == export(name, plain)
