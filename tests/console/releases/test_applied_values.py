"""*Live settings* says what the SDKs do where no single setting says it."""

import pytest

from console.releases.settings_table import build_blocks


def read_card(**contract):
    body = {"contracts": {"api": {"protocol": "rest", **contract}}}
    [card] = build_blocks(body, body)[0].groups
    return {value.label: value.text for value in card.values}


@pytest.mark.parametrize(("jitter", "waits"), [({}, "up to 300 ms"), ({"jitter": "none"}, "300 ms")])
def test_a_delay_is_an_upper_limit_unless_jitter_is_off(jitter, waits):
    card = read_card(retry={"max_retries": 1, "delays_ms": [300, 900], **jitter})
    assert card == {"Max retries": "1", "Waits": waits, "On statuses": "none"}


def test_the_error_table_overrules_the_listed_statuses():
    errors = [{"status": "500", "action": "fix_request"}]
    assert read_card(retry={"max_retries": 1, "retry_on_statuses": [500, 503]}, errors=errors)["On statuses"] == "503"


@pytest.mark.parametrize(
    ("sharing", "counted"), [({}, "by each process"), ({"shared_by_instances": True}, "by all instances together")]
)
def test_a_limit_says_who_counts(sharing, counted):
    assert read_card(rate_limit={"requests_per_minute": 60, **sharing})["Counted"] == counted


def test_without_retries_their_details_are_folded():
    assert read_card(retry={"max_retries": 0, "jitter": "full", "retry_on_statuses": [500]}) == {"Max retries": "0"}


def test_an_operation_that_is_served_for_two_paths_has_its_values_once():
    operation = {"name": "delete", "method": "DELETE", "timeouts": {"read_ms": 900}}
    operations = [operation | {"path": path} for path in ("/bookings/{id}:{verb}", "/bookings/{id}")]
    settings = {"contracts": {"api": {"protocol": "rest", "operations": operations}}}
    [block] = build_blocks(settings, settings)
    assert [group.title for group in block.groups] == ["delete: timeouts"]
