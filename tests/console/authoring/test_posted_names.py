"""A posted name that the form doesn't have changes nothing."""

import pytest

from console import fields


@pytest.mark.parametrize(
    "name",
    [
        "contracts",
        "contracts.0.colour",
        "contracts.0.name.first",
        "contracts.first.name",
        "contracts.-1.name",
        "contracts.².name",
        "contracts.99999999999999.name",
        "contract.0.name",
        "overview.purpose",
        "contracts.0.name.",
        "contracts.0.name..first",
        "contracts.0.protocol.",
        "contracts..name",
    ],
)
def test_unknown_field_names_are_ignored(name):
    post = {"contracts.0.name": "payments-api"}
    expected = fields.read_posted_text("contracts", post)
    assert "payments-api" in str(expected)
    assert fields.read_posted_text("contracts", post | {name: "unexpected"}) == expected
