"""Promotes, rolls back or withdraws the records of a change set, after a page that lists them."""

import re
from typing import Any

from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.http import require_http_methods

from console.change_sets.previews import find_change_set
from console.current_user import get_user
from console.error_pages import get_status
from console.forms.action_forms import FlagField, NumberListField, ReasonForm, TextListField
from console.requests import PageRequest
from registry.access import permissions
from registry.change_sets import moving, reading, remnants
from registry.change_sets.runs import Action
from registry.models import Environment
from registry.support.errors import DomainError
from registry.support.validation import truncate

_CHOICE = re.compile(r"\b([0-9]{1,18}):([0-9a-f]{64})\b")
"""A ticked record: its entry's key, and the digest of the plan that the page showed."""


class MoveForm(ReasonForm):
    chosen = TextListField()


class WithdrawalForm(ReasonForm):
    chosen = NumberListField()
    discards = FlagField()


@require_http_methods(["GET", "HEAD", "POST"])
def promote(request: PageRequest, key: int) -> HttpResponse:
    return _move(request, key, Action.PROMOTE, "Promote to")


@require_http_methods(["GET", "HEAD", "POST"])
def roll_back(request: PageRequest, key: int) -> HttpResponse:
    return _move(request, key, Action.ROLL_BACK, "Roll back in")


def _move(request: PageRequest, key: int, action: Action, verb: str) -> HttpResponse:
    by = get_user(request)
    change_set = find_change_set(request, key)
    permissions.require_releaser(by)
    environment = get_object_or_404(Environment, slug=truncate(request.GET.get("environment", ""), 100))
    typed = MoveForm.read(request)
    seen_plans = {int(entry): digest for entry, digest in _CHOICE.findall(" ".join(typed["chosen"]))}
    refusal = None
    if request.method == "POST":
        try:
            moving.move(change_set, action, environment, seen_plans, reason=typed["reason"], by=by)
            return redirect("change-set", key)
        except DomainError as error:
            refusal = error
    moves = moving.list_moves(change_set, action, environment)
    left_behind = []
    if action == Action.ROLL_BACK:
        other_entries = set(reading.list_entries(change_set)) - {move.entry for move in moves}
        # The records that this rollback can't move, although the environment serves the set's values.
        left_behind = remnants.list_served_entries(other_entries, environment)
    context = {
        "change_set": change_set,
        "left_behind": left_behind,
        "title": f"{verb} {environment.name}",
        "moves": moves,
        "is_reason_optional": action == Action.PROMOTE,
        "typed": typed | {"chosen": seen_plans},
    }
    return _render(request, "console/change_sets/move.html", context, refusal)


@require_http_methods(["GET", "HEAD", "POST"])
def withdraw(request: PageRequest, key: int) -> HttpResponse:
    by = get_user(request)
    change_set = find_change_set(request, key)
    typed = WithdrawalForm.read(request)
    refusal = None
    if request.method == "POST":
        try:
            moving.withdraw(change_set, typed["chosen"], reason=typed["reason"], discards=typed["discards"], by=by)
            return redirect("change-set", key)
        except DomainError as error:
            refusal = error
    entries = [entry for entry in reading.list_entries(change_set) if entry.review and entry.review.is_open]
    context = {"change_set": change_set, "title": "Withdraw", "entries": entries, "typed": typed}
    return _render(request, "console/change_sets/withdraw.html", context, refusal)


def _render(request: PageRequest, template: str, context: dict[str, Any], refusal: DomainError | None) -> HttpResponse:
    return render(request, template, context | {"refusal": refusal}, status=get_status(refusal) if refusal else 200)
