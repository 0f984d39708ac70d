"""The state of an instance, which is only "up to date" if that can be verified."""

import pytest

from registry.delivery.uptake import ORDER, LastReport, ServedRelease, State, classify

SERVED = ServedRelease(17, ("aa", "bb"))


@pytest.mark.parametrize(
    ("report", "expected"),
    [
        (LastReport(17), "on"),
        (LastReport(17, "aa"), "on"),
        (LastReport(17, "bb"), "on"),
        (LastReport(17, "cc"), "differs"),
        (LastReport(17, "aa", refused=16), "on"),
        (LastReport(16), "behind"),
        (LastReport(16, "cc"), "behind"),
        (LastReport(16, refused=17), "refused"),
        (LastReport(None, refused=17), "refused"),
        (LastReport(15, refused=16), "behind"),
        (LastReport(None), "unknown"),
        (LastReport(None, refused=3), "unknown"),
        (LastReport(18), "unknown"),
        (LastReport(17, "aa", is_silent=True), "silent"),
        (LastReport(16, refused=17, is_silent=True), "silent"),
    ],
)
def test_instance_state_follows_its_report(report: LastReport, expected: State) -> None:
    assert classify(SERVED, report) == expected
    assert expected in ORDER


def test_state_is_unknown_if_nothing_is_served() -> None:
    assert classify(None, LastReport(1)) == "unknown"
