"""Released names remain: routes, fields, commands, variables, metrics, the SDKs, events, tasks and columns."""

import json

from tests.released.surface import RELEASED_NAMES, collect_surface


def test_no_released_name_was_removed():
    released, today = json.loads(RELEASED_NAMES.read_text()), collect_surface()
    assert all(released.values())
    removed = {kind: sorted(set(names) - set(today[kind])) for kind, names in released.items()}
    assert {kind: names for kind, names in removed.items() if names} == {}
