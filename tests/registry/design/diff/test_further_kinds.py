"""The verdict on changes to columns, second methods of authentication, and protocols that only notes describe."""

import pytest

from registry.design.diff.verdicts import judge_records
from registry.design.record import documents

ID, AMOUNT = {"name": "id"}, {"name": "amount"}


def build_file_contract(*columns):
    return {"contracts": [{"name": "a", "protocol": "file", "definition": {"columns": list(columns)}}]}


def build_noted_contract(protocol, text):
    return {"contracts": [{"name": "a", "protocol": protocol}], "notes": [{"title": "Calls", "text": text}]}


def build_authenticated_contract(**authentication):
    return {"contracts": [{"name": "a", "authentication": {"type": "basic", **authentication}}]}


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        (build_file_contract(ID, AMOUNT), build_file_contract(ID), "breaking"),
        (build_file_contract(ID, AMOUNT), build_file_contract(AMOUNT, ID), "breaking"),
        (build_file_contract(ID), build_file_contract(ID, AMOUNT), "not_compared"),
        (build_file_contract(), build_file_contract(ID), "harmless"),
        (build_authenticated_contract(), build_authenticated_contract(second_type="mtls"), "breaking"),
        (build_noted_contract("soap", "GetOrder"), build_noted_contract("soap", "ReadOrder"), "not_compared"),
        (build_noted_contract("rest", "GetOrder"), build_noted_contract("rest", "ReadOrder"), "harmless"),
    ],
)
def test_a_change_gets_its_verdict(old, new, expected):
    assert judge_records(documents.parse(old), documents.parse(new)).name == expected
