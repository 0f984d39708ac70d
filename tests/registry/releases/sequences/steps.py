"""Chooses the next step of a seeded sequence. It prefers steps that collide with something under way, such as an
override, because that is where plans go wrong.
"""

from copy import deepcopy

from tests.registry.releases.sequences.model import ENVIRONMENTS

APPROVERS = ("abe", "bea")
ON_CALL = ("otto", "olga")
FIRST_DESIGN = {"payments-api": {"retries": 2, "total_ms": 10_000}, "refunds-api": {"retries": 2, "total_ms": 10_000}}
OVERRIDES = ({"retries": 0}, {"forced": "open"}, {"forced": "closed"}, {"wait_ms": 3_000})


def change_design(design, random):
    design = deepcopy(design)
    change = random.choice(("total", "total", "retries", "rename", "refunds"))
    settings = design[random.choice(sorted(design))]
    if change == "total":
        settings["total_ms"] = random.choice((7_000, 8_000, 12_000))
    elif change == "retries":
        settings["retries"] = 0 if settings["retries"] else 2
    elif change == "rename":
        old, new = ("payments", "payments-api") if "payments" in design else ("payments-api", "payments")
        design[new] = design.pop(old)
    elif not design.pop("refunds-api", None):
        design["refunds-api"] = dict(FIRST_DESIGN["refunds-api"])
    return design


def choose_step(model, random):
    """Return the action, the environment and the arguments."""
    weighted = [(5.0, "wait", "local", {"minutes": random.choice((4, 6, 16, 28, 61))})]
    weighted.append((1, "leave", "local", {"by": APPROVERS[1]}))
    if not model.is_retired:
        base = model.designs[random.choice((-1, model.environments["local"].version))]
        weighted.append((6, "approve", "local", {"design": change_design(base, random)}))
        weighted.append((0.2, "retire", "local", {}))
    for name in ENVIRONMENTS:
        for weight, action, arguments in _list_steps(model, model.environments[name], random):
            weighted.append((weight, action, name, arguments))
    return random.choices(weighted, [weight for weight, *_ in weighted])[0][1:]


def _list_steps(model, place, random):
    approver = {"by": random.choice([name for name in APPROVERS if name not in model.leavers])}
    on_call = {"by": random.choice(ON_CALL)}
    next_version = next((source.version for source in model.list_earlier(place)[-1:]), len(model.designs) - 1)
    version = next_version if random.random() < 0.8 else random.randrange(len(model.designs))
    release = approver | {"version": version}
    override = {
        "contract": random.choice(sorted(model.designs[place.version])),
        "values": random.choice(OVERRIDES),
        "minutes": 60,
        "adds": random.random() < 0.6,
    }
    if not override["adds"]:
        override["minutes"] = random.choice((5, 480))
        override["values"] = override["values"] | random.choice(OVERRIDES)
    yield 1.5, "begin_override", on_call | override
    yield 2 if place.suspect or place.rollout else 0.1, "alert", {}
    if version != place.version:
        yield 0.1 if place.name == "local" else 3, "promote", release
        yield 1, "publish", release
        yield 0.3 if place.schedule else 3, "schedule", release | {"minutes": random.choice((3, 10, 90))}
        is_busy = place.rollout or place.override
        yield 0.3 if is_busy else 6, "start_rollout", release | {"names_plan": random.random() < 0.5}
    if others := sorted(place.ever_served - {place.version}):
        yield 1.5, "roll_back", approver | {"version": random.choice(others)}
    if place.rollout:
        yield 1, "complete_rollout", approver
        yield 1, "roll_back_rollout", approver
    if place.override:
        yield 1.5, "end_override", on_call
        yield 2, "extend_override", on_call | {"minutes": random.choice((30, 120, 480))}
    if place.schedule:
        yield 0.5, "cancel_schedule", approver
    if place.called != model.designs[place.version].keys():
        yield 1.5, "deploy", {}
