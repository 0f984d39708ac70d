"""What each environment serves, as the manual says it. This imports nothing from the registry.

A design is {contract: {"retries": …, "total_ms": …}}, a version its index in `designs`, and a time is in seconds.
"""

from copy import deepcopy
from dataclasses import dataclass, field
from typing import Any

ENVIRONMENTS = ("local", "staging", "production")
"""The first is served on approval, and each other by promotion from the one before it."""
MINUTE = 60
ROLLOUT_MINUTES = 15
DESIGNED_WAIT_MS = 2_000
DELAYS_MS = (200, 400)


class Refused(Exception):
    pass


@dataclass
class Work:
    """An override, a rollout or a schedule."""

    owner: str
    begun_s: int
    due_s: int
    version: int = 0
    values: dict[str, Any] = field(default_factory=dict)
    confirmed: set[str] = field(default_factory=set)


@dataclass
class Environment:
    name: str
    version: int = 0
    override: Work | None = None
    rollout: Work | None = None
    schedule: Work | None = None
    called: set[str] = field(default_factory=set)
    ever_served: set[int] = field(default_factory=lambda: {0})
    withdrawn_s: dict[int, int] = field(default_factory=dict)
    reinstated: set[int] = field(default_factory=set)
    suspect: tuple[int, int] | None = None
    """For automatic rollbacks: when the served version went live, and the older version that it replaced."""
    blocked_until_s: float = -1e9
    alerts_s: list[int] = field(default_factory=list)
    absorbed: list[Work] = field(default_factory=list)
    """The overrides that ended because a version had their values."""


@dataclass
class Outcome:
    ended: set[tuple[str, str, str]] = field(default_factory=set)
    """The kind, the environment and the owner of what the step ends besides its own subject."""
    lost: set[str] = field(default_factory=set)
    undone: set[tuple[str, int]] = field(default_factory=set)
    withdrawn: set[tuple[str, int]] = field(default_factory=set)
    reverted: set[tuple[str, str]] = field(default_factory=set)
    """The environment and the owner of each absorbed override whose values a rollback takes away."""


def flatten(design):
    """`payments` is `payments-api` after a renaming."""
    values = {}
    for name, settings in design.items():
        for key, setting in (settings | {"name": name}).items():
            values[name.removesuffix("-api"), key] = setting
    return values


def overlay(design, values):
    return {
        name: {"wait_ms": DESIGNED_WAIT_MS, "forced": None} | design[name] | values.get(name, {}) for name in design
    }


def has_values(design, values):
    return values.keys() <= design.keys() and overlay(design, values) == overlay(design, {})


def fits(settings):
    return (settings["retries"] + 1) * settings["wait_ms"] + sum(DELAYS_MS[: settings["retries"]]) <= settings[
        "total_ms"
    ]


class Model:
    def __init__(self, design):
        self.designs = [design]
        self.environments = {name: Environment(name, called=set(design)) for name in ENVIRONMENTS}
        self.now_s = 0
        self.leavers = set()
        self.is_retired = False
        self.outcome = Outcome()

    def take(self, action, environment, **arguments):
        """Return the outcome of a step, or None if it is refused."""
        self.outcome = Outcome()
        try:
            getattr(self, action)(self.environments[environment], **arguments)
        except Refused:
            return None
        self.settle()
        return self.outcome

    def read(self, name):
        place = self.environments[name]
        design = self.designs[place.version]
        override = place.override
        return {
            "version": place.version,
            "contracts": overlay(design, override.values if override else {}),
            "override_ends_s": override and override.due_s,
            "afterwards": overlay(design, {}),
            "rollout": place.rollout and overlay(self.designs[place.rollout.version], {}),
        }

    def list_earlier(self, place):
        return [self.environments[name] for name in ENVIRONMENTS[: ENVIRONMENTS.index(place.name)]]

    def find_undone(self, places, version, since_s=-1):
        undone = set()
        for place in places:
            for withdrawn, at_s in place.withdrawn_s.items():
                is_itself = withdrawn == version and (withdrawn > place.version or withdrawn not in place.reinstated)
                if at_s > since_s and (is_itself or self.repeats(place, withdrawn, version)):
                    undone.add((place.name, withdrawn))
        return undone

    def repeats(self, place, withdrawn, version):
        good, bad, new = (flatten(self.designs[index]) for index in (place.version, withdrawn, version))
        return withdrawn > place.version and any(good.get(key) != bad.get(key) == new.get(key) for key in good | bad)

    def find_remnants(self, name):
        """Return where the versions or values still are that the last step withdrew from this environment."""
        place, remnants = self.environments[name], set()
        withdrawn_versions = [version for own, version in self.outcome.withdrawn if own == name]
        for other in self.environments.values():
            for kind, holder in (("served", other), ("rollout", other.rollout), ("schedule", other.schedule)):
                if holder is None or other is place:
                    continue
                for withdrawn in withdrawn_versions:
                    if holder.version == withdrawn or self.repeats(place, withdrawn, holder.version):
                        remnants.add((kind, other.name, holder.version))
        return remnants

    def is_override_cut_short(self, name):
        """Whether the scheduled release would end the override early, if nothing blocks it and nobody intervenes."""
        future = deepcopy(self)
        place, future.outcome = future.environments[name], Outcome()
        if place.override and place.schedule and place.schedule.due_s < place.override.due_s:
            future.serve(place, place.schedule.version)
        return any(kind == "override" for kind, *_ in future.outcome.ended)

    def find_lost(self, place, version):
        return place.called & self.designs[place.version].keys() - self.designs[version].keys()

    def warn(self, place, version):
        self.outcome.lost = self.find_lost(place, version)
        self.outcome.undone = self.find_undone([*self.list_earlier(place), place], version)

    def end(self, place, kind):
        if work := getattr(place, kind):
            self.outcome.ended.add((kind, place.name, work.owner))
            setattr(place, kind, None)

    def withdraw(self, place, version):
        self.outcome.withdrawn.add((place.name, version))
        place.withdrawn_s[version] = self.now_s
        place.reinstated.discard(version)

    def serve(self, place, version, is_rollback=False):
        if version < place.version:
            self.withdraw(place, place.version)
            for work in place.absorbed:
                if has_values(self.designs[place.version], work.values) and not has_values(
                    self.designs[version], work.values
                ):
                    self.outcome.reverted.add((place.name, work.owner))
        if is_rollback and place.rollout and version < place.rollout.version:
            self.withdraw(place, place.rollout.version)
        place.suspect = (self.now_s, place.version) if version > place.version and not is_rollback else None
        place.version = version
        place.ever_served.add(version)
        place.reinstated.add(version)
        self.end(place, "rollout")
        if place.override:
            self.refit(place)

    def refit(self, place):
        self.note_blocking(place)
        design, values = self.designs[place.version], place.override.values
        remaining = {}
        for name, settings in overlay(design, values).items():
            if name in values and fits(settings):
                remaining[name] = values[name]
            elif settings["forced"]:
                remaining[name] = {"forced": settings["forced"]}
        if overlay(design, remaining) == overlay(design, {}):
            if remaining == values:
                place.absorbed.append(place.override)
            self.end(place, "override")
        elif remaining != values:
            self.outcome.ended.add(("override", place.name, place.override.owner))
            place.override.values = remaining

    def note_blocking(self, place):
        if place.override and any(values.get("forced") == "open" for values in place.override.values.values()):
            place.blocked_until_s = self.now_s

    def settle(self):
        """End the rollouts and schedules that can never be completed after the last step."""
        for place in self.environments.values():
            source = self.list_earlier(place)[-1:]
            if place.rollout and self.find_undone(source, place.rollout.version, place.rollout.begun_s):
                self.serve(place, place.version, is_rollback=True)
            if schedule := place.schedule:
                is_undone = self.find_undone([*source, place], schedule.version, schedule.begun_s)
                if self.is_retired or schedule.version <= place.version or is_undone:
                    self.end(place, "schedule")

    def require(self, *conditions):
        if self.is_retired or not all(conditions):
            raise Refused

    def was_served_before(self, place, version):
        return all(version in source.ever_served for source in self.list_earlier(place)[-1:])

    def approve(self, place, design):
        self.designs.append(design)
        version = len(self.designs) - 1
        self.warn(place, version)
        if not self.outcome.undone:
            self.serve(place, version)

    def publish(self, place, version, by):
        self.require(self.was_served_before(place, version))
        self.warn(place, version)
        self.serve(place, version)

    def promote(self, place, version, by):
        self.require(
            [source.version for source in self.list_earlier(place)[-1:]] == [version], version != place.version
        )
        self.publish(place, version, by)

    def roll_back(self, place, version, by):
        self.require(version != place.version)
        self.warn(place, version)
        self.serve(place, version, is_rollback=True)

    def schedule(self, place, version, minutes, by):
        due_s = (self.now_s // MINUTE + minutes) * MINUTE
        earlier = [source.schedule for source in self.list_earlier(place)[-1:] if source.schedule]
        follows = any(other.version == version and other.due_s < due_s for other in earlier)
        self.require(follows or self.was_served_before(place, version), version > place.version, not place.schedule)
        self.warn(place, version)
        place.schedule = Work(by, self.now_s, due_s, version, confirmed=self.outcome.lost)

    def cancel_schedule(self, place, by):
        place.schedule = None

    def start_rollout(self, place, version, names_plan, by):
        self.require(self.was_served_before(place, version), version != place.version)
        self.require(not place.rollout, not place.override)
        self.warn(place, version)
        confirmed = self.outcome.lost
        place.rollout = Work(by, self.now_s, self.now_s + ROLLOUT_MINUTES * MINUTE, version, confirmed=confirmed)

    def complete_rollout(self, place, by):
        self.require()
        version, place.rollout = place.rollout.version, None
        self.warn(place, version)
        self.serve(place, version)

    def roll_back_rollout(self, place, by):
        self.serve(place, place.version, is_rollback=True)
        self.outcome.ended.clear()

    def begin_override(self, place, contract, values, minutes, adds, by):
        running = place.override
        self.require(adds or not running)
        merged = dict(running.values) if running else {}
        merged[contract] = merged.get(contract, {}) | values
        design = self.designs[place.version]
        self.require(fits(overlay(design, merged)[contract]), overlay(design, merged) != overlay(design, {}))
        due_s = max(self.now_s + minutes * MINUTE, running.due_s if running else 0)
        if running and merged == running.values and due_s - running.due_s < MINUTE:
            return
        self.note_blocking(place)
        self.end(place, "rollout")
        place.override = Work(by, self.now_s, due_s, values=merged)

    def extend_override(self, place, minutes, by):
        due_s = self.now_s + minutes * MINUTE
        self.require(self.now_s < place.override.due_s <= due_s - MINUTE)
        place.override = Work(by, self.now_s, due_s, values=place.override.values)

    def end_override(self, place, by):
        self.note_blocking(place)
        place.override = None

    def alert(self, place):
        """Fire a critical alert that ends at once. It may roll back a rollout or a recent release."""
        self.note_blocking(place)
        earlier_s = list(place.alerts_s)
        place.alerts_s.append(self.now_s)

        def was_calm(at_s):
            return not any(at_s - 5 * MINUTE <= alert_s < at_s for alert_s in earlier_s)

        if place.rollout:
            if was_calm(place.rollout.begun_s):
                self.serve(place, place.version, is_rollback=True)
        elif place.suspect and not self.is_retired and self.now_s - place.blocked_until_s > 5 * MINUTE:
            released_s, version = place.suspect
            if self.now_s - released_s <= 30 * MINUTE and was_calm(released_s):
                self.serve(place, version, is_rollback=True)

    def deploy(self, place):
        place.called = set(self.designs[place.version])

    def leave(self, place, by):
        self.leavers ^= {by}
        self.wait(place, 0)

    def retire(self, place):
        self.is_retired = True
        self.wait(place, 0)

    def wait(self, _, minutes):
        self.now_s += minutes * MINUTE
        places = self.environments.values()
        for place in places:
            if place.override and place.override.due_s <= self.now_s:
                self.end_override(place, None)
        scheduled = [(place.schedule.due_s, place.schedule.begun_s, place) for place in places if place.schedule]
        for due_s, _, place in sorted(scheduled):
            if due_s <= self.now_s:
                self.run_schedule(place)
        for place in places:
            if place.rollout:
                self.watch_rollout(place)
                self.settle()

    def run_schedule(self, place):
        schedule = place.schedule
        if (
            schedule.owner in self.leavers
            or not self.was_served_before(place, schedule.version)
            or (place.rollout and place.rollout.version > schedule.version)
            or self.find_lost(place, schedule.version) - schedule.confirmed
        ):
            self.end(place, "schedule")
        else:
            place.schedule = None
            self.serve(place, schedule.version)

    def watch_rollout(self, place):
        rollout = place.rollout
        is_due = rollout.due_s <= self.now_s
        is_unconfirmed = self.find_lost(place, rollout.version) - rollout.confirmed
        if self.is_retired or rollout.owner in self.leavers or (is_due and is_unconfirmed):
            self.serve(place, place.version, is_rollback=True)
        elif is_due:
            self.complete_rollout(place, None)
