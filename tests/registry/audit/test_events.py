"""The audit log can't be changed unnoticed."""

import io
import json
from collections.abc import Callable

import pytest
from django.core.management import CommandError, call_command

from registry.audit import events, integrity
from registry.authoring import integrations
from registry.models import ChainHead, Event, Integration, Person
from registry.support import origin

pytestmark = pytest.mark.quick

SECOND = "chain = 'orders-to-payments' AND sequence = 2"


@pytest.fixture
def logged_integration(integration: Integration, ann: Person) -> Integration:
    for place in range(3):
        events.record("test.done", by=ann, integration=integration, subject=f"test/{place}", data={"größe": place})
    return integration


def list_faults(chain: str = "orders-to-payments") -> list[tuple[int, str]]:
    return [(fault.sequence, fault.message) for fault in integrity.verify(chain=chain).faults]


def test_event_records_actor_subject_time_and_origin(integration: Integration, ann: Person) -> None:
    mark = origin.current.set(origin.Origin(ip="192.0.2.7", request_id="r-1"))
    event = events.record("test.done", by=ann, integration=integration, subject="test/1", data={"b": 1, "a": "ä"})
    origin.current.reset(mark)
    stored = Event.objects.get(pk=event.pk)
    assert (stored.actor, stored.actor_name, stored.origin_ip, stored.request_id) == (
        ann,
        "Ann Archer",
        "192.0.2.7",
        "r-1",
    )
    assert (stored.kind, stored.subject, stored.data) == ("test.done", "test/1", '{"a":"ä","b":1}')
    assert (event.sequence, event.hash, event.at) == (stored.sequence, stored.hash, stored.at)


def test_origin_is_empty_by_default() -> None:
    assert origin.current.get() == origin.NO_ORIGIN


def test_python_computes_the_hash_that_the_database_computed(logged_integration: Integration) -> None:
    for event in Event.objects.all():
        assert events.compute_event_hash(event) == event.hash


def test_field_boundaries_affect_the_hash() -> None:
    assert events.hash_fields("ab", "c") != events.hash_fields("a", "bc")
    assert events.hash_fields("1:a", "") != events.hash_fields("", "1:a")


def test_intact_audit_log_has_no_faults(logged_integration: Integration) -> None:
    verdict = integrity.verify()
    assert (verdict.faults, verdict.chains, verdict.events) == ([], 2, Event.objects.count())


@pytest.mark.parametrize(
    "column",
    ["actor_name", "kind", "subject", "data", "origin_ip", "request_id"],
)
def test_a_changed_event_is_found(
    logged_integration: Integration, without_triggers: Callable[[str], None], column: str
) -> None:
    without_triggers(f"UPDATE registry_event SET {column} = 'forged' WHERE {SECOND}")
    assert list_faults() == [(2, "was changed after it was written")]


def test_an_event_changed_with_its_hash_is_found(
    logged_integration: Integration, without_triggers: Callable[[str], None]
) -> None:
    event = Event.objects.get(chain="orders-to-payments", sequence=2)
    event.subject = "forged"
    without_triggers(
        f"UPDATE registry_event SET subject = 'forged', hash = '{events.compute_event_hash(event)}' WHERE {SECOND}"
    )
    assert list_faults() == [(3, "does not continue from the event before it")]


def test_changed_timestamp_is_found(logged_integration: Integration, without_triggers: Callable[[str], None]) -> None:
    without_triggers(f"UPDATE registry_event SET at = at - interval '1 day' WHERE {SECOND}")
    assert list_faults() == [(2, "was changed after it was written")]


def test_a_removed_event_is_found(logged_integration: Integration, without_triggers: Callable[[str], None]) -> None:
    without_triggers(f"DELETE FROM registry_event WHERE {SECOND}")
    assert list_faults() == [(3, "follows a gap: 2 missing")]


def test_a_tail_that_was_cut_off_is_found(
    logged_integration: Integration, without_triggers: Callable[[str], None]
) -> None:
    without_triggers("DELETE FROM registry_event WHERE chain = 'orders-to-payments' AND sequence > 2")
    assert list_faults() == [(4, "is missing: the chain ends at 2 and should end at 4")]


def test_a_chain_that_was_removed_is_found(
    logged_integration: Integration, without_triggers: Callable[[str], None]
) -> None:
    without_triggers("DELETE FROM registry_event WHERE chain = 'orders-to-payments'")
    assert list_faults() == [(4, "is missing: the chain ends at 0 and should end at 4")]


def test_a_removed_head_is_found(logged_integration: Integration, without_triggers: Callable[[str], None]) -> None:
    without_triggers("DELETE FROM registry_chainhead WHERE chain = 'orders-to-payments'")
    assert list_faults() == [(4, "belongs to a chain whose last event is not recorded")]


def test_a_last_event_that_was_replaced_is_found(
    logged_integration: Integration, without_triggers: Callable[[str], None]
) -> None:
    event = Event.objects.get(chain="orders-to-payments", sequence=4)
    event.subject = "forged"
    without_triggers(
        f"UPDATE registry_event SET subject = 'forged', hash = '{events.compute_event_hash(event)}' WHERE id "
        f"= {event.pk}"
    )
    assert list_faults() == [(4, "is not the last event recorded for this chain")]


def test_verify_command_reports_faults(
    logged_integration: Integration, without_triggers: Callable[[str], None]
) -> None:
    out, err = io.StringIO(), io.StringIO()
    call_command("verify_trail", stdout=out)
    assert out.getvalue().endswith("in 2 chains read; every hash is right.\n")
    without_triggers(f"UPDATE registry_event SET kind = 'forged' WHERE {SECOND}")
    with pytest.raises(CommandError, match="1 fault found"):
        call_command("verify_trail", stderr=err)
    assert err.getvalue() == "orders-to-payments 2: was changed after it was written\n"


def test_each_chain_has_its_own_sequence(logged_integration: Integration) -> None:
    assert dict(ChainHead.objects.values_list("chain", "sequence")) == {
        "orders-to-payments": 4,
        "registry": Event.objects.filter(chain="registry").count(),
    }


def test_details_are_read_back(logged_integration: Integration) -> None:
    event = Event.objects.get(subject="test/2")
    assert event.details == json.loads(event.data) == {"größe": 2}


def test_chain_started_during_verification_is_no_fault(
    logged_integration: Integration, ann: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    verdict = integrity.VerificationResult

    def start_chain_then_build_verdict(chains: int) -> integrity.VerificationResult:
        integrations.create(name="Begun meanwhile", slug="begun-meanwhile", by=ann)
        return verdict(chains=chains)

    monkeypatch.setattr(integrity, "VerificationResult", start_chain_then_build_verdict)
    assert integrity.verify().faults == []
