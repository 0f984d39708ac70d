"""The switch for the behaviour of 0.4.0. `tests/released/behaviour` compares what programs get with that release."""

import json

import pytest

from registry.delivery.document import compile_settings
from registry.design.diff.examples import has_only_gained_fields
from registry.design.record.documents import parse_stored
from registry.formats import dialects
from registry.formats.dialects.p_retry import P_RETRY
from registry.models import Compatibility
from tests.released.behaviour.scripts.records import BASE, INPUTS, build_variant
from tests.released.behaviour.scripts.session import Session

NO_RETRIES = {"retry": {"max_retries": 0}}


@pytest.mark.parametrize(
    ("policy", "contract_changes", "retries"),
    [
        ({"operation": "export", **NO_RETRIES}, {}, 2),
        ({"operation": "export", "idempotent": False}, {}, 2),
        ({"operation": "pay", **NO_RETRIES}, {}, 2),
        ({"operation": "pay", "idempotent": False}, {}, 0),
        ({"operation": "pay", **NO_RETRIES}, {"contracts.0.idempotency_header": None}, 0),
        ({"operation": "export", **NO_RETRIES}, {"contracts.0.idempotent": False}, 0),
    ],
)
def test_the_contracts_name_retries_unless_a_write_has_no_key(policy, contract_changes, retries):
    record = parse_stored(build_variant({"contracts.0.policy.operations": [policy], **contract_changes}))
    settings = dialects.add_compatibility(compile_settings(record, "production"), follows_0_4=True)
    policies = json.loads(P_RETRY.write(settings).text)
    assert (policies["api"]["retries"], policies["api_repeatable"]["retries"]) == (retries, 2)


@pytest.mark.parametrize(
    ("new_example", "is_extended"),
    [
        ('{"id": 2, "fee": {"cents": 1}, "lines": [{"sku": "a"}, {"sku": "b", "count": 1}]}', True),
        ('{"id": "1", "fee": 1, "lines": [{"sku": "a"}]}', False),
        ('{"key": 1, "lines": [{"sku": "a"}]}', False),
        ('{"id": 1, "lines": [{"sku": "a"}, {"count": 1}]}', False),
        ("not JSON", False),
        (None, False),
    ],
)
def test_an_example_is_only_extended_if_it_loses_nothing(new_example, is_extended):
    assert has_only_gained_fields('{"id": 1, "lines": [{"sku": "a"}]}', new_example) == is_extended


@pytest.mark.slow
@pytest.mark.parametrize(("was_on", "verdict"), [(True, "harmless"), (False, "not_compared")])
def test_a_submitted_version_keeps_its_verdict(db, tmp_path, was_on, verdict):
    session = Session("", tmp_path)
    session.approve("base", BASE)
    Compatibility.objects.update_or_create(pk=1, defaults={"follows_0_4": was_on})
    files = {"base.json": json.dumps(build_variant(INPUTS["changed"]["response-example-gains-field"]))}
    session.post("apply", files=files, submit=True, change_note="Fees")

    Compatibility.objects.update_or_create(pk=1, defaults={"follows_0_4": not was_on})

    assert session.post("plan", files=files)["items"][0]["verdict"] == verdict


@pytest.mark.slow
def test_cached_files_and_the_consoles_files_follow_the_switch(db, client, tmp_path):
    session = Session("", tmp_path)
    session.approve("base", build_variant(INPUTS["served"]["read-without-retries"]))
    readers = {"/api/v1/monitoring/alertmanager": session.person, "/api/v1/settings/base/as/p-retry": session.service}
    etags = {url: reader.get(url)["ETag"] for url, reader in readers.items()}

    Compatibility.objects.update_or_create(pk=1, defaults={"follows_0_4": True})

    for url, reader in readers.items():
        assert reader.get(url, headers={"If-None-Match": etags[url]}).status_code == 200
    client.force_login(session.author)
    assert "for compatibility with 0.4.0" in client.get("/integrations/base/libraries/p-retry/").text
