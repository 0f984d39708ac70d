"""Takes each step in the model and in the registry, and compares what was shown, expected and served."""

import re
from datetime import timedelta

from tests.registry.releases.sequences import documents
from tests.registry.releases.sequences.model import ENVIRONMENTS, Model
from tests.registry.releases.sequences.steps import FIRST_DESIGN

REMNANT_SENTENCES = {
    "served": r"\d is still live in (\w+)\.",
    "rollout": r"(\w+) still rolls out \d",
    "schedule": r"(\w+) still has a schedule for \d",
}


def list_unsaid(model, environment, text):
    """Return where a plan's sentences and the model disagree about what follows from the last step."""
    named = {(kind, name.lower()) for kind, pattern in REMNANT_SENTENCES.items() for name in re.findall(pattern, text)}
    faults = sorted(named ^ {(kind, name) for kind, name, _ in model.find_remnants(environment)})
    if model.is_override_cut_short(environment) != ("cuts the override short" in text):
        faults.append(("cut short", environment))
    return faults


class Judge:
    def __init__(self, installation):
        self.installation = installation
        self.model = Model(FIRST_DESIGN)

    def take(self, action, environment="local", **arguments):
        """Return the model's outcome, or None if the step was refused."""
        print(action, environment, arguments)
        installation, model = self.installation, self.model
        model.now_s += 1
        outcome = model.take(action, environment, **arguments)
        assert installation.take(action, environment, **arguments) == (outcome is not None)
        for name in ENVIRONMENTS:
            assert installation.read(name) == model.read(name), name
        assert installation.list_work() == set(self._list_work())
        if installation.plan:
            assert (installation.plan["objection"] is None) == (outcome is not None)
        if outcome:
            for ending in outcome.ended:
                assert installation.was_told(*ending), ending
            for name, owner in outcome.reverted:
                assert installation.was_told("override", name, owner), (name, owner)
            if installation.plan:
                assert list_unsaid(model, environment, " ".join(installation.plan["notes"])) == []
                self._compare_plan(installation.plan, environment, outcome)
            if installation.page:
                self._compare_page(installation.page, action, environment, outcome)
        return outcome

    def _list_work(self):
        for name, environment in self.model.environments.items():
            for kind in ("override", "rollout", "schedule"):
                if work := getattr(environment, kind):
                    yield kind, name, work.owner

    def _compare_plan(self, plan, environment, outcome):
        installation = self.installation
        served = installation.fetch(environment)
        assert plan["settings"] == {key: served[key] for key in ("contracts", "topics", "tracing")}
        ends_s = documents.read_seconds(plan["override_expires_at"], installation.start)
        assert ends_s == self.model.read(environment)["override_ends_s"]
        assert {(ending["kind"], ending["environment"], ending["owner"]) for ending in plan["ends"]} == outcome.ended
        lost = {contract["name"]: contract["instances"] for contract in plan["lost_contracts"]}
        assert lost == {name: ["orders-1", "orders-2"] for name in outcome.lost}
        undone = {(rollback["environment"], rollback["revision"]) for rollback in plan["undone_rollbacks"]}
        assert undone == {(name, installation.versions[version]) for name, version in outcome.undone}

    def _compare_page(self, page, action, environment, outcome):
        for kind, _, owner in outcome.ended:
            assert f"{owner.title()} Test’s {kind}" in page
        for name in outcome.lost:
            assert f"has no contract {name}" in page
        for name, version in outcome.undone:
            assert f"{self.installation.versions[version]} was rolled back in {name.title()}" in page
        if action in ("begin_override", "extend_override"):
            assert "the override short" in page or not self.model.is_override_cut_short(environment)
            ends_at = self.installation.start + timedelta(seconds=self.model.read(environment)["override_ends_s"])
            assert any(f"until {ends_at + timedelta(seconds=slack):%H:%M} UTC" in page for slack in (0, 59))
