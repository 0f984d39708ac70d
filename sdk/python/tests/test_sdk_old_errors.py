import copy
import os
import subprocess
import sys
from pathlib import Path

import pytest
from integration_registry import LimitReached

HERE = Path(__file__).parent


@pytest.mark.parametrize(("release", "handler"), [("", "first"), ("0.4.0", "second")])
def test_option_restores_the_errors_of_0_4_0(release: str, handler: str) -> None:
    environment = os.environ | {"REGISTRY_SDK_ERRORS": release, "PYTHONPATH": str(HERE.parent / "src")}

    output = subprocess.check_output([sys.executable, HERE / "old_handlers.py"], env=environment, text=True, timeout=90)

    assert output.split() == [handler] * 12


class OwnLimitReached(LimitReached):
    """A service's subclass with the arguments of 0.9.0."""

    def __init__(self, contract: str, limit: str, action: str, retry_in_s: float) -> None:
        super().__init__(contract, limit, action, retry_in_s)


@pytest.mark.parametrize(
    "error", [OwnLimitReached("api", "daily_quota", "wait", 1), LimitReached("api", "daily_quota", "wait", 1, True)]
)
def test_a_copy_of_a_limits_error_keeps_its_message(error: LimitReached) -> None:
    assert str(copy.copy(error)) == str(error)
