"""Defaults of columns, frozen. Django names such a function in migrations, so the models take it from here."""

from typing import Any


def build_default_requirement() -> dict[str, Any]:
    """Return what reviews needed before there were approval rules."""
    roles = ("author", "consumer_lead", "provider_lead", "platform", "approver")
    return {"rule": "", "minimums": dict.fromkeys(roles, 1), "threads_block": True}
