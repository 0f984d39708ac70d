"""An event that kills its consumer, on a queue that drops a message after 20 returns."""

import pytest

from tests.sdk.pasted_consumers.programs import ON_RABBITMQ
from tests.sdk.pasted_consumers.services import wait_for
from tests.sdk.pasted_consumers.stories import build_events, list_dead_bodies, sign_delays

pytestmark = pytest.mark.long("consumers")
HEALTHY = [f"order-{number}" for number in range(12)]


def restart_until_last_effect(service):
    def keep_running():
        if service.process.poll() is not None:
            service.start()
        return HEALTHY[-1] in service.list_effects()

    wait_for(keep_running, True, seconds=600)


@pytest.mark.parametrize("program", ON_RABBITMQ)
def test_a_loop_of_crashes_ends_in_one_dead_letter(billing, broker, registry):
    sign_delays(registry, broker, 20)
    broker.publish(*build_events("fatal", *HEALTHY))
    billing.paste()
    restart_until_last_effect(billing)
    assert billing.list_effects() == HEALTHY
    assert list_dead_bodies(broker) == build_events("fatal")
    [(_, headers)] = broker.read_dead_letters()
    assert "returned to its queue 15 times" in headers["x-registry-error-message"]


@pytest.mark.parametrize("program", ["django-rabbitmq"])
def test_without_a_dead_letter_queue_the_event_waits_for_a_repair(billing, broker):
    broker.publish(*build_events("fatal", *HEALTHY))
    billing.paste()
    restart_until_last_effect(billing)
    billing.kill()
    assert billing.list_effects() == HEALTHY
    script = billing.folder / "consume.py"
    script.write_text(script.read_text().replace('"fatal"', '"repaired"'))
    billing.start()
    billing.wait_for_effects("fatal", *HEALTHY)
