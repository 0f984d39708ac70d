"""Clients find an operation by its method and path, so its name has no effect on calls."""

import pytest

from registry.design.diff.calls import Side, assess_policy
from registry.design.record.documents import parse
from tests import sample_data


def build_side(name, other_name="read", *, max_retries=0):
    document = sample_data.build_document()
    [contract] = document["contracts"]
    contract["operations"] = [
        {"name": name, "method": "POST", "path": f"/refunds/{{{name}}}"},
        {"name": other_name, "method": "GET", "path": "/refunds"},
    ]
    contract["policy"]["operations"] = [{"operation": name, "idempotent": False, "retry": {"max_retries": max_retries}}]
    [parsed] = parse(document).contracts
    return Side(parsed, parsed.policy, None)


def list_effects(new):
    effects = assess_policy(build_side("refund"), new, "payments-api", "contracts")
    return [(effect.what, effect.before, effect.after) for effect in effects]


@pytest.mark.parametrize("names", [("repay", "read"), ("read", "refund")])
def test_a_renaming_adds_no_effects_and_hides_none(names):
    assert list_effects(build_side(*names)) == []
    assert list_effects(build_side(*names, max_retries=1)) == list_effects(build_side("refund", max_retries=1)) != []
