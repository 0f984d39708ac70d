"""Planning needs no database, so the model can judge thousands of plans. Each is made from the model's own state."""

import json
from datetime import UTC, datetime, timedelta
from functools import cache
from random import Random
from typing import Any

import pytest

from registry.design.record.documents import parse
from registry.models import Environment, Integration, Override, Person, Revision, Rollout, ScheduledRelease
from registry.releases.plans.notes import list_notes
from registry.releases.plans.planning import plan_release
from registry.releases.plans.state import (
    Action,
    Caller,
    Canaries,
    EnvironmentState,
    Rollback,
    RolloutOptions,
    State,
    Step,
)
from tests.registry.releases.sequences import documents
from tests.registry.releases.sequences.judge import list_unsaid
from tests.registry.releases.sequences.model import ENVIRONMENTS, Model
from tests.registry.releases.sequences.steps import FIRST_DESIGN, choose_step

START = datetime(2030, 1, 1, tzinfo=UTC)


def to_time(seconds):
    return START + timedelta(seconds=seconds)


@cache
def parse_design(text):
    return parse(documents.build_document(json.loads(text), 0))


def build_revision(version, design):
    revision = Revision(
        pk=version + 1, number=version + 1, major=1, minor=version, content_hash=version, approved_at=START
    )
    revision.record = parse_design(json.dumps(design, sort_keys=True))
    return revision


def build_environment(model, name, revisions):
    place, index = model.environments[name], ENVIRONMENTS.index(name)
    policy = {"release_policy": "promote", "promoted_from_id": index} if index else {}
    environment = Environment(pk=index + 1, slug=name, name=name.title(), **policy)
    under_way = {}
    if work := place.override:
        under_way["patch"] = documents.build_patch(work.values)
        under_way["override"] = Override(
            environment=environment, begun_by=Person(username=work.owner), expires_at=to_time(work.due_s)
        )
    for kind, row_class, verb in (("rollout", Rollout, "started"), ("schedule", ScheduledRelease, "scheduled")):
        if work := getattr(place, kind):
            beginning = {f"{verb}_by": Person(username=work.owner), f"{verb}_at": to_time(work.begun_s)}
            under_way[kind] = row_class(
                environment=environment, revision=revisions[work.version], due_at=to_time(work.due_s), **beginning
            )
    rollbacks = [
        Rollback(revisions[version], to_time(at_s), "")
        for version, at_s in place.withdrawn_s.items()
        if version > place.version or version not in place.reinstated
    ]
    return EnvironmentState(
        environment=environment,
        revision=revisions[place.version],
        ever_served={version + 1: 1 for version in place.ever_served},
        rollbacks=tuple(rollbacks),
        callers=(Caller("orders-1", "order-service", frozenset(place.called)),),
        **under_way,
    )


def plan_step(model, action, name, arguments):
    revisions = [build_revision(*numbered) for numbered in enumerate(model.designs)]
    environments = {key: build_environment(model, other, revisions) for key, other in enumerate(ENVIRONMENTS, 1)}
    fields: dict[str, Any] = {"canaries": Canaries(["orders-1"], 2, "", RolloutOptions())}
    if "version" in arguments:
        fields["revision"] = revisions[arguments["version"]]
    if action == "approve":
        fields["revision"] = build_revision(len(revisions), arguments["design"])
    elif action == "schedule":
        fields["due_at"] = to_time((model.now_s // 60 + arguments["minutes"]) * 60)
    elif action == "extend_override":
        fields["minutes"] = arguments["minutes"]
    elif action == "begin_override":
        patch = documents.build_patch({arguments["contract"]: arguments["values"]})
        fields |= {"patch": patch, "minutes": arguments["minutes"], "adds": arguments["adds"]}
    step = Step(action=Action(action), environment=environments[ENVIRONMENTS.index(name) + 1].environment, **fields)
    state = State(Integration(state="retired" if model.is_retired else "active"), environments)
    return plan_release(state, step, to_time(model.now_s))


@pytest.mark.long("sweeps")
@pytest.mark.parametrize("seeds", [range(25), pytest.param(range(25, 500), marks=pytest.mark.long("sweeps"))], ids=str)
def test_each_plan_is_what_the_model_does(seeds):
    for seed in seeds:
        model, random = Model(FIRST_DESIGN), Random(f"plans {seed}")
        for number in range(60):
            action, name, arguments = choose_step(model, random)
            model.now_s += 1
            plan = plan_step(model, action, name, arguments) if action in list(Action) else None
            outcome = model.take(action, name, **arguments)
            if plan:
                compare(plan, outcome, model.read(name), f"seed {seed}, step {number}: {action} {name} {arguments}")
            if plan and outcome:
                assert list_unsaid(model, name, " ".join(map(str, list_notes(plan)))) == [], (seed, number)


def compare(plan, outcome, served, label):
    assert (plan.objection is None) == (outcome is not None), label
    assert documents.read_contracts(plan.settings["contracts"]) == served["contracts"], label
    override = plan.after.override
    assert (override and (override.expires_at - START).total_seconds()) == served["override_ends_s"], label
    if outcome:
        ended = {(ending.kind, ending.work.environment.slug, ending.owner.username) for ending in plan.iter_endings()}
        undone = {(undone.environment.slug, undone.rollback.withdrawn.minor) for undone in plan.undone_rollbacks}
        assert (ended, undone, set(plan.lost_contracts)) == (outcome.ended, outcome.undone, outcome.lost), label
        warnings = [note for note in list_notes(plan) if note.is_warning]
        assert len(warnings) >= len(ended) + len(undone) + len(outcome.lost), label
