"""Chooses whether the SDK is switched on, from the option `mode` and the variable REGISTRY_MODE."""

import logging
import os
from functools import cache
from typing import Literal, get_args

Mode = Literal["signed", "off"]
_MODES: dict[str, Mode] = {mode: mode for mode in get_args(Mode)}

log = logging.getLogger("integration_registry")


def choose_mode(option: str | None) -> Mode:
    """The option wins, except that an operator can always switch the SDK off."""
    variable = os.environ.get("REGISTRY_MODE", "").strip().lower()
    if variable == "off":
        return "off"
    name = "signed" if option is None else str(option).strip().lower()
    if variable and variable not in _MODES:
        _warn_of_variable(variable)
    if name not in _MODES:
        raise ValueError(f"mode is {option!r}; it must be signed or off")
    return _MODES[name]


@cache  # so that it warns once
def _warn_of_variable(text: str) -> None:
    log.warning("REGISTRY_MODE=%s is ignored; its values are signed and off", text)
