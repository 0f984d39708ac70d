"""Saves design records from files to drafts and submits them: all files, or none."""

from collections.abc import Mapping

from django.db import transaction

from registry.access import permissions
from registry.authoring import integrations, revisions, uploads
from registry.design.attached_files import compute_digest
from registry.design.record import documents
from registry.design.record.findings import Problem
from registry.importers.reading.folders import get_stem
from registry.importing import file_bases, planned_descriptions, record_plans
from registry.models import Integration, Person, Review, Revision, locks
from registry.review import grouping, obstacles, submitting
from registry.support.errors import Conflict, Invalid
from registry.support.validation import Validator, clean_line


@transaction.atomic
def plan(request: record_plans.PlanRequest, *, by: Person) -> list[record_plans.Step]:
    """Return what `apply` would do, with each of its refusals. Nothing is saved."""
    steps = record_plans.read_steps(request, by=by)
    if request.submit:
        # Rules compare a record with the drafts of integrations that were never approved, so these are saved on trial.
        proposals = [step for step in steps if step.revision.integration.in_force_id is None]
        _save_all(sorted(proposals, key=lambda step: step.revision.integration.pk or 0), request, by=by)
    _check_together(steps, request, by=by)
    transaction.set_rollback(True)
    return steps


@transaction.atomic
def apply(
    request: record_plans.PlanRequest, *, states: Mapping[str, str], change_note: str, by: Person
) -> list[record_plans.Step]:
    """Save and submit the files.

    `states` are those of an earlier plan by path. If one has changed since, nothing is saved.
    """
    permissions.require_importer(by)
    existing = Integration.objects.filter(slug__in=[get_stem(path) for path in request.files])
    for key in existing.order_by("pk").values_list("pk", flat=True):
        locks.lock_integration(key)
    steps = record_plans.read_steps(request, by=by)
    for step in steps:
        if states.get(step.path, step.state) != step.state:
            raise Conflict(f"{step.slug} has changed since the plan was made.", "Make a new plan.")
    _save_all(steps, request, by=by)
    _check_together(steps, request, by=by)
    if obstacles := [Problem(step.path, obstacle) for step in steps for obstacle in step.obstacles]:
        raise Invalid(obstacles)
    submitted_steps = [step for step in steps if step.submits]
    reviews = [_submit(step, request, change_note, by=by) for step in submitted_steps]
    if reviews and request.change_set:
        change_set = grouping.group(reviews, title=request.change_set, reason=change_note, by=by)
        for step in submitted_steps:
            step.change_set_id = change_set.pk
    return steps


def _save_all(steps: list[record_plans.Step], request: record_plans.PlanRequest, *, by: Person) -> None:
    for step in steps:
        if step.obstacles:
            continue
        try:
            step.draft = _save(step, request.files[step.path], by=by)
            planned_descriptions.save(step.draft, step.changed_descriptions, by=by)
        except Invalid as error:
            step.obstacles += _describe(error.problems)


def _check_together(steps: list[record_plans.Step], request: record_plans.PlanRequest, *, by: Person) -> None:
    clean_line("change_set", request.change_set, required=bool(request.change_set))
    record_plans.check_steps(steps, request, by=by)
    for step in steps:
        if step.file is None or not step.submits:
            continue
        validator = Validator()
        for key, text in step.justifications.items():
            validator.clean_text(key, text, max_length=2_000)
        try:
            obstacles.refuse_oversized(step.file.record)
        except Invalid as error:
            validator.problems += error.problems
        step.obstacles += _describe(validator.problems)


def _describe(problems: list[Problem]) -> list[str]:
    return [f"{problem.path} {problem.message}. {problem.fix}" for problem in problems]


def _submit(step: record_plans.Step, request: record_plans.PlanRequest, change_note: str, *, by: Person) -> Review:
    assert step.draft is not None
    try:
        return submitting.submit(
            step.draft,
            by=by,
            if_match=step.draft.etag,
            change_note=change_note,
            justifications=step.justifications,
            author_name=request.author,
            dispute=request.dispute,
            same_meaning=request.same_meaning,
            due_on=request.due_on,
            reader_names=request.reader_names,
            asks_signers=not request.change_set,
        )
    except Invalid as error:
        raise Invalid(
            [Problem(step.path, f"{problem.path} {problem.message}", problem.fix) for problem in error.problems]
        ) from None


def _save(step: record_plans.Step, text: str, *, by: Person) -> Revision:
    assert step.file is not None
    document = documents.dump(step.file.record)
    source = uploads.Source(step.path, compute_digest(text.encode()), file_bases.FORMAT, base=step.file.base)
    if step.current is None:
        name = step.file.name or step.slug.replace("-", " ").capitalize()
        integration = integrations.create(name=name, slug=step.slug, document=document, by=by, source=source)
        assert integration.current is not None
        return integration.current
    if step.action == "none":
        return step.current
    if step.action == "start_draft":
        return revisions.start_draft(step.current.integration, by=by, record=step.file.record, source=source)
    return revisions.save(step.current, document, by=by, if_match=step.current.etag, source=source, keeps_answers=True)
