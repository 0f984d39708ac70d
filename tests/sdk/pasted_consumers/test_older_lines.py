"""Lines that were pasted from 0.10.0 keep working, also in one group with the SDK's loop."""

import pytest
from integration_registry import schema

from tests.sdk.pasted_consumers.programs_0_10_0 import OLDER_BUILDERS, render_blocks
from tests.sdk.pasted_consumers.services import wait_for
from tests.sdk.pasted_consumers.stories import build_events, list_dead_bodies, sign_delays

pytestmark = [pytest.mark.long("consumers"), pytest.mark.parametrize("program", OLDER_BUILDERS)]


def test_older_lines_hand_over_to_the_loop(billing, broker, registry, program, tmp_path):
    early, shared, late = ([f"{part}-{number}" for number in range(20)] for part in ("early", "shared", "late"))
    sign_delays(registry, broker, 100, 200)
    billing.execute(schema())
    folder = tmp_path / "older"
    folder.mkdir()
    command = billing.compile(OLDER_BUILDERS[program], render_blocks("billing", broker.topic), folder)
    older = billing.start(command, folder, CONSUMER_NAME="older")
    broker.publish(*build_events("bad-early", *early))
    wait_for(lambda: list_dead_bodies(broker), build_events("bad-early"))

    billing.paste()
    wait_for(lambda: len({report["instance"] for report in registry.reports}), 2)
    broker.publish(*build_events("bad-shared", *early, *shared, *shared))
    billing.wait_for_effects(*early, *shared)
    wait_for(lambda: list_dead_bodies(broker), build_events("bad-early", "bad-shared"))

    billing.kill(older)
    broker.publish(*build_events(*early, *shared, "bad-late", *late))
    billing.wait_for_effects(*early, *shared, *late)
    wait_for(lambda: set(list_dead_bodies(broker)), set(build_events("bad-early", "bad-shared", "bad-late")))
    assert billing.count_failures() == 9
