"""One change for many records. People sign it in the console."""

from django.shortcuts import get_object_or_404
from rest_framework.request import Request
from rest_framework.response import Response

from api import bodies, query_params
from api.auth import get_person
from api.change_sets import shapes
from api.endpoints import Endpoint, build_json_response
from api.openapi_decorators import PAGING_PARAMETERS, describe
from registry.access import permissions
from registry.change_sets import moving, previews, reading, starting
from registry.change_sets.runs import Action
from registry.design.change_sets.summaries import Summary
from registry.design.record.findings import Problem
from registry.models import ChangeSet, ChangeSetEntry, Environment, Integration, Person, Release, Review, paginate
from registry.support.errors import Invalid
from registry.support.validation import clean_line

REFUSALS = ("not-found", "conflict")


class ChangeSetList(Endpoint):
    @describe(shapes.ChangeSetPage, "invalid", parameters=PAGING_PARAMETERS, operation_id="list_change_sets")
    def get(self, request: Request) -> shapes.ChangeSetPage:
        """List the submitted change sets, and your previews."""
        cursor, size = query_params.pop_paging(query_params.parse(request, query_params.PAGING))
        visible = reading.select_visible(get_person(request)).defer("recipe")
        page = paginate(visible, order="-id", cursor=cursor, size=size)
        return shapes.ChangeSetPage(**query_params.serialize_page(request, page, _serialize_head))

    @describe(shapes.ChangeSet, "conflict", status=201, request=shapes.NewChangeSet, operation_id="start_change_set")
    def post(self, request: Request) -> Response:
        """Start a change set as a preview. No record changes yet."""
        by = get_person(request)
        permissions.require_change_set_author(by)
        body = bodies.parse_body(request, shapes.NewChangeSet)
        selection = None
        if body.integrations is not None:
            selection = Integration.objects.filter(
                slug__in=[clean_line("integrations", slug) for slug in body.integrations]
            )
            _refuse_unknown(body.integrations, set(selection.values_list("slug", flat=True)))
        change_set = starting.start_from(starting.Source(**body.model_dump(exclude={"integrations"})), selection, by=by)
        headers = {"Location": f"/api/v1/change-sets/{change_set.pk}"}
        return build_json_response(_serialize(change_set, by), status=201, headers=headers)


class ChangeSetDetail(Endpoint):
    @describe(shapes.ChangeSet, "not-found", operation_id="get_change_set")
    def get(self, request: Request, key: int) -> shapes.ChangeSet:
        """Get a change set with its records, and the progress of your last action."""
        return _serialize(*_find(request, key))

    @describe(None, *REFUSALS, status=204, operation_id="discard_change_set")
    def delete(self, request: Request, key: int) -> Response:
        """Discard a preview."""
        change_set, by = _find(request, key)
        previews.discard(change_set, by=by)
        return Response(status=204)


class Correct(Endpoint):
    @describe(shapes.ChangeSet, *REFUSALS, request=shapes.ChangeSetCorrections, operation_id="correct_change_set")
    def post(self, request: Request, key: int) -> shapes.ChangeSet:
        """Correct values of a preview, and check all its records again."""
        change_set, by = _find(request, key)
        body = bodies.parse_body(request, shapes.ChangeSetCorrections)
        texts = {}
        for entry in _choose(change_set, list(body.values)):
            # An edit that only reorders a list has no value to correct. None keeps the others' positions.
            paths = [None if edit.get("is_order") else edit["path"] for edit in entry.edits]
            for path, text in body.values[entry.integration.slug].items():
                if path not in paths:
                    raise Invalid([Problem(entry.integration.slug, "has no such path", "Use those of its values.")])
                texts[entry.pk, paths.index(path)] = text
        previews.correct(change_set, texts, by=by)
        return _serialize(change_set, by)


class Submit(Endpoint):
    @describe(shapes.ChangeSet, *REFUSALS, request=shapes.ChangeSetSubmission, operation_id="submit_change_set")
    def post(self, request: Request, key: int) -> shapes.ChangeSet:
        """Draft and submit the records of a preview, and ask each signer once.

        A record with `has_own_value` is only submitted if `integrations` names it.
        """
        change_set, by = _find(request, key)
        body = bodies.parse_body(request, shapes.ChangeSetSubmission)
        entries = _choose(change_set, body.integrations)
        if body.integrations is None:
            entries = [entry for entry in entries if not entry.doubts]
        left_out = set(change_set.entries.exclude(pk__in=[entry.pk for entry in entries]).values_list("pk", flat=True))
        previews.submit(change_set, **body.model_dump(exclude={"integrations"}), left_out=left_out, by=by)
        return _serialize(change_set, by)


class Withdraw(Endpoint):
    @describe(shapes.ChangeSet, *REFUSALS, request=shapes.ChangeSetWithdrawal, operation_id="withdraw_change_set")
    def post(self, request: Request, key: int) -> shapes.ChangeSet:
        """Withdraw the open reviews of a change set."""
        change_set, by = _find(request, key)
        body = bodies.parse_body(request, shapes.ChangeSetWithdrawal)
        entries = _choose(change_set, body.integrations)
        if body.integrations is None:
            entries = [entry for entry in entries if reading.get_state(entry) == Review.State.OPEN]
        keys = [entry.pk for entry in entries]
        moving.withdraw(change_set, keys, reason=body.reason, discards=body.discard_drafts, by=by)
        return _serialize(change_set, by)


class Promote(Endpoint):
    @describe(shapes.ChangeSet, *REFUSALS, request=shapes.ChangeSetMove, operation_id="promote_change_set")
    def post(self, request: Request, key: int) -> shapes.ChangeSet:
        """Promote the approved versions of a change set. If that does more than the set, name the integrations."""
        return _move(request, key, Action.PROMOTE)


class RollBack(Endpoint):
    @describe(shapes.ChangeSet, *REFUSALS, request=shapes.ChangeSetMove, operation_id="roll_back_change_set")
    def post(self, request: Request, key: int) -> shapes.ChangeSet:
        """Serve what was served before a change set. If that undoes more than the set, name the integrations."""
        return _move(request, key, Action.ROLL_BACK)


def _move(request: Request, key: int, action: Action) -> shapes.ChangeSet:
    change_set, by = _find(request, key)
    permissions.require_releaser(by)
    body = bodies.parse_body(request, shapes.ChangeSetMove)
    environment = starting.find_by_slug(Environment, "environment", body.environment)
    moves = moving.list_moves(change_set, action, environment)
    seen_plans = {move.entry.pk: move.plan.digest for move in moves}
    if body.integrations is not None:
        seen_plans = {entry.pk: seen_plans.get(entry.pk, "") for entry in _choose(change_set, body.integrations)}
    elif doubtful := [move for move in moves if _must_be_named(move)]:
        fix = "Name the records that you mean in integrations."
        raise Invalid(Problem(move.entry.integration.slug, _explain(move), fix) for move in doubtful)
    moving.move(change_set, action, environment, seen_plans, reason=body.reason, by=by)
    return _serialize(change_set, by)


def _must_be_named(move: moving.Move) -> bool:
    """Return whether moving this record may have side effects, so that the request has to name it."""
    if move.plan.needs_confirmation or move.plan.rollbacks_to_confirm:
        return True
    before = move.plan.before
    is_rolled_back = move.served is not None and move.served.kind == Release.Kind.ROLLED_BACK
    return bool(before.rollout or before.override or is_rolled_back or move.has_other_changes or move.has_withheld_text)


def _explain(move: moving.Move) -> str:
    return " ".join(map(str, move.notes)) or "Its last release here was a rollback."


def _find(request: Request, key: int) -> tuple[ChangeSet, Person]:
    by = get_person(request)
    return get_object_or_404(reading.select_visible(by), pk=key), by


def _choose(change_set: ChangeSet, slugs: list[str] | None) -> list[ChangeSetEntry]:
    """Return the entries of these integrations, or all entries for None."""
    entries = {entry.integration.slug: entry for entry in reading.list_entries(change_set)}
    if slugs is None:
        return list(entries.values())
    _refuse_unknown(slugs, set(entries))
    return [entries[slug] for slug in slugs]


def _refuse_unknown(slugs: list[str], known_slugs: set[str]) -> None:
    for slug in slugs:
        if slug not in known_slugs:
            raise Invalid([Problem("integrations", f"{slug[:100]!r} is not known here", "Check its slug.")])


def _serialize_head(change_set: ChangeSet) -> shapes.ChangeSetHead:
    return shapes.ChangeSetHead.from_attributes(change_set, author=change_set.author.username)


def _serialize(change_set: ChangeSet, by: Person) -> shapes.ChangeSet:
    # Read first: a run that ends in between must not make older records look final.
    own_progress = reading.find_progress(change_set, by)
    progress = None
    if own_progress:
        run = own_progress.run
        progress = shapes.ChangeSetProgress.from_attributes(
            own_progress, action=run.action, is_finished=bool(run.finished_at), refusals=dict(own_progress.refusals)
        )
    entries = reading.list_entries(change_set)
    previewed = [] if change_set.submitted_at else entries
    return shapes.ChangeSet.from_attributes(
        change_set,
        author=change_set.author.username,
        state=previews.compute_state(previewed),
        warnings=previews.collect_new_warnings(previewed),
        progress=progress,
        records=[_serialize_entry(entry, by) for entry in entries],
    )


def _serialize_entry(entry: ChangeSetEntry, by: Person) -> shapes.ChangeSetRecord:
    edits = [] if entry.change_set.submitted_at else entry.edits
    return shapes.ChangeSetRecord.from_attributes(
        entry,
        integration=entry.integration.slug,
        state=reading.get_state(entry),
        obstacle=reading.describe_departure(entry) or reading.explain_obstacle(entry, by),
        has_own_value=bool(entry.doubts),
        values={edit["path"]: edit["value"] for edit in edits if not edit.get("is_order")},
        changes=[shapes.ChangeSetLine.from_attributes(line) for line in Summary.from_json(entry.summary).lines],
        verdict=entry.summary.get("verdict"),
        warnings=entry.doubts,
        waits_for=reading.list_awaited(entry.review),
    )
