"""A number without a unit means what its field shows beside it."""

import pytest

from tests.console.document.blocks import PlainForm, load_revision, read_text, store

pytestmark = pytest.mark.slow
POLICY = "contracts[payments-api].policy"
READ_TIMEOUT = "contracts.0.policy.timeouts.read_ms"


@pytest.mark.parametrize(
    ("stored_ms", "shown", "typed", "saved_ms"),
    [
        (4_000, ("4 s", "s"), "3", 3_000),
        (4_000, ("4 s", "s"), "1,5", 1_500),
        (4_000, ("4 s", "s"), "300 ms", 300),
        (800, ("800 ms", "ms"), "900", 900),
        (5_400_000, ("1 h 30 min", "min"), "45", 2_700_000),
        (None, ("", "ms"), "900", 900),
    ],
)
def test_a_form_reads_a_timeout_in_the_unit_that_it_showed(draft, ann, stored_ms, shown, typed, saved_ms):
    draft.document["contracts"][0]["policy"]["timeouts"]["read_ms"] = stored_ms
    store(draft.document, ann)
    form = PlainForm(ann, f"{POLICY}.timeouts")
    unit = form.html.select_one(f'[data-address="{READ_TIMEOUT}"] .unit')
    assert (form.fields[READ_TIMEOUT], read_text(unit)) == shown
    form.save({READ_TIMEOUT: typed})
    assert load_revision().record.contracts[0].policy.timeouts.read_ms == saved_ms


def test_an_environment_s_blank_has_the_unit_of_the_common_value(draft, ann):
    policy = draft.document["contracts"][0]["policy"]
    policy["timeouts"]["read_ms"] = 5_000
    policy["environments"] = [{"environment": "staging", "retry": {"max_retries": 1}}]
    store(draft.document, ann)
    address = "contracts.0.policy.environments.0.timeouts.read_ms"
    form = PlainForm(ann, f"{POLICY}.environments[staging]")
    slot = form.html.select_one(f'[data-address="{address}"]')
    assert (slot.input["placeholder"], read_text(slot.select_one(".unit"))) == ("5", "s")
    form.save({address: "8"})
    assert load_revision().record.contracts[0].policy.environments[0].timeouts.read_ms == 8_000


def test_a_duration_keeps_its_unit_too(draft, ann):
    draft.document["sla"] = {"rto": "PT4H"}
    store(draft.document, ann)
    PlainForm(ann, "sla").save({"sla.rto": "2"})
    assert load_revision().record.sla.rto == "PT2H"
