"""What a change of a record would have done to real calls. Only pages show this: it is no finding."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field, replace

from registry.design.diff import Consequence
from registry.design.diff.matching import match
from registry.design.record import DesignRecord
from registry.design.record.contracts import Contract
from registry.review.traffic import Traffic
from registry.telemetry.call_effects import Change, Loss, ShorterTimeout, list_changes
from registry.telemetry.counted_calls import CountedCalls

SERIOUS_SHARE = 0.01
NO_CALLS = "No calls were counted by an SDK, so the effect isn't known."
NO_CALLS_THERE = "No calls were counted in the environments where this applies, so the effect isn't known."


@dataclass(frozen=True, slots=True)
class CallEffect:
    contract: str
    """Empty if the record has only one."""
    change: str
    sentence: str
    losses: tuple[Loss, ...] = field(default=(), compare=False)

    def __str__(self) -> str:
        return f"{self.contract}: {self.change}. {self.sentence}".removeprefix(": ")


def pair_contracts(old: DesignRecord | None, new: DesignRecord) -> list[tuple[Contract, Contract]]:
    """Return the old and new state of each contract that makes calls. For a new contract, the old one is empty."""
    old_contracts = old.contracts if old else ()
    earlier = {index: old_contracts[old_index] for index, old_index in match(old_contracts, new.contracts).items()}
    pairs = [(earlier.get(index, Contract()), contract) for index, contract in enumerate(new.contracts)]
    return [(before, after) for before, after in pairs if after.name and after.traits.is_call]


def list_effects(traffic: Traffic, old: DesignRecord | None, new: DesignRecord) -> list[CallEffect]:
    effects = []
    for before, after in pair_contracts(old, new):
        environments = traffic.list_environments(before.name, after.name)
        if before.policy != after.policy and (before.name or environments):
            name = str(after.name) if len(new.contracts) > 1 else ""
            for change, sentences in _describe(before, after, environments).items():
                losses = tuple(_list_losses(change, before, after, environments))
                effects.append(CallEffect(name, change.title, " ".join(dict.fromkeys(sentences)), losses))
    return list(dict.fromkeys(effects))


def describe_worst(effects: Iterable[CallEffect]) -> str:
    """Return the largest serious loss of the environment that is closest to production, or ""."""
    candidates = []
    for effect in effects:
        for loss in effect.losses:
            if loss.share >= SERIOUS_SHARE:
                sentence = f"{effect.contract}: {loss.sentence}".removeprefix(": ")
                # The smallest tuple wins: the least distance from production, and then the largest share.
                candidates.append((tuple(loss.counted.distance), -loss.share, sentence))
    return min(candidates)[-1] if candidates else ""


def withhold_praise(consequences: list[Consequence], old: DesignRecord | None, new: DesignRecord) -> list[Consequence]:
    """Mark no effect on calls as an improvement if a timeout gets shorter: it only saves time by aborting calls."""
    for before, after in pair_contracts(old, new):
        for environment in _list_environments(before, after) if before.policy != after.policy else ():
            if any(isinstance(change, ShorterTimeout) for change in list_changes(before, after, environment)):
                return [_to_neutral(consequence) for consequence in consequences]
    return consequences


def _to_neutral(consequence: Consequence) -> Consequence:
    is_praise = consequence.verdict == "better" and ".policy" in consequence.path
    return replace(consequence, verdict="neutral") if is_praise else consequence


def _list_losses(change: Change, before: Contract, after: Contract, environments: list[CountedCalls]) -> Iterator[Loss]:
    for counted in environments:
        if change in list_changes(before, after, counted.environment) and (loss := change.find_loss(counted)):
            yield loss


def _list_environments(before: Contract, after: Contract) -> list[str]:
    own_policies = (*before.policy.environments, *after.policy.environments)
    return ["", *(own.environment or "" for own in own_policies)]


def _describe(before: Contract, after: Contract, environments: list[CountedCalls]) -> dict[Change, list[str]]:
    """Each change gets a sentence for each environment with calls in which it applies. Telemetry only has durations."""
    sentences: dict[Change, list[str]] = {}
    for counted in environments:
        for change in list_changes(before, after, counted.environment):
            if isinstance(change, ShorterTimeout) or not counted.is_telemetry:
                sentences.setdefault(change, []).append(change.describe_effect(counted))
    for change, own_sentences in sentences.items():
        if change.advice:
            own_sentences.append(change.advice)
    has_counts = any(not counted.is_telemetry for counted in environments)
    for environment in _list_environments(before, after):
        for change in list_changes(before, after, environment):
            sentences.setdefault(change, [NO_CALLS_THERE if has_counts else NO_CALLS])
    return sentences
