"""Who is asked to read the newest version: a card on its review, and a page of its own for a draft."""

from dataclasses import dataclass
from functools import cached_property
from http import HTTPStatus

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.views.decorators.http import require_POST, require_safe

from console.current_user import get_user
from console.forms.action_forms import ActionForm, LineField
from console.integration import subject
from console.requests import PageRequest
from registry.access import permissions
from registry.design.record.findings import Problem
from registry.models import Integration, Person, Revision
from registry.review import readers
from registry.review.readers import ReaderStatus
from registry.support.errors import Invalid


class ReaderForm(ActionForm):
    reader = LineField()
    seen = LineField()


@dataclass
class Reading:
    """The readers of a version, as one user sees them. Only what a template uses is loaded."""

    integration: Integration
    revision: Revision
    by: Person
    content_hash: str = ""
    """Of an earlier text of the version, if the page shows one."""

    @cached_property
    def statuses(self) -> list[ReaderStatus]:
        return readers.list_statuses(self.revision, self.content_hash)

    @property
    def agreeing_names(self) -> tuple[str, ...]:
        return readers.list_agreeing_names(self.statuses)

    @property
    def is_open(self) -> bool:
        return self.content_hash in ("", self.revision.content_hash) and readers.is_open(
            self.integration, self.revision
        )

    @cached_property
    def own_request(self) -> ReaderStatus | None:
        """The user's request, while they can answer it with "Looks good"."""
        for status in self.statuses if self.is_open else ():
            if status.person == self.by and status.state != readers.State.LOOKS_GOOD:
                return status if permissions.may_comment(self.by) else None
        return None

    @cached_property
    def text_hash(self) -> str:
        return readers.hash_text(self.revision)

    @cached_property
    def may_ask(self) -> bool:
        return self.is_open and permissions.may_edit(self.by, self.integration)

    @cached_property
    def candidates(self) -> list[Person]:
        asked_people = {status.person for status in self.statuses}
        people = permissions.list_possible_readers(self.integration, by=self.by)
        return [person for person in people if person not in asked_people]


@require_safe
def show(request: PageRequest, slug: str) -> HttpResponse:
    return _render_page(request, _load_newest(request, slug))


@require_POST
def ask(request: PageRequest, slug: str) -> HttpResponse:
    reading = _load_newest(request, slug)
    try:
        asked_people = readers.ask(reading.revision, [ReaderForm.read(request)["reader"]], by=reading.by)
    except Invalid as invalid:
        return _render_page(request, reading, invalid.problems[0])
    for person in asked_people:
        messages.success(request, f"{person.name} is asked to read {reading.revision.version}.")
    if not asked_people:
        messages.info(request, "They were already asked to read this text.")
    return _return_to_list(reading)


@require_POST
def remove(request: PageRequest, slug: str) -> HttpResponse:
    reading = _load_newest(request, slug)
    readers.remove(reading.revision, ReaderForm.read(request)["reader"], by=reading.by)
    messages.success(request, "The request to read has ended.")
    return _return_to_list(reading)


@require_POST
def agree(request: PageRequest, slug: str) -> HttpResponse:
    reading = _load_newest(request, slug)
    readers.agree(reading.revision, seen_hash=ReaderForm.read(request)["seen"], by=reading.by)
    messages.success(request, f"You said that {reading.revision.version} looks good.")
    return redirect("design" if reading.revision.may_change else "review", slug)


def _load_newest(request: PageRequest, slug: str) -> Reading:
    integration = subject.find(slug)
    revision = subject.get_revision(integration, "")
    revision.integration = integration
    return Reading(integration, revision, get_user(request))


def _return_to_list(reading: Reading) -> HttpResponse:
    return redirect("readers" if reading.revision.may_change else "review", reading.integration.slug)


def _render_page(request: PageRequest, reading: Reading, problem: Problem | None = None) -> HttpResponse:
    context = {
        "integration": reading.integration,
        "reading": reading,
        "typed_reader": ReaderForm.read(request)["reader"],
        "reader_problem": problem,
    }
    status = HTTPStatus.BAD_REQUEST if problem else HTTPStatus.OK
    return render(request, "console/review/readers.html", context, status=status)
