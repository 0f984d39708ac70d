"""What a change of a record would have done to real calls. Only pages show this: it is no finding."""

from dataclasses import dataclass

from registry.design.diff.matching import match
from registry.design.record import DesignRecord
from registry.design.record.contracts import CALL_PROTOCOLS, Contract
from registry.services.traffic import Traffic
from registry.telemetry.call_effects import Change, ShorterTimeout, list_changes
from registry.telemetry.counted_calls import CountedCalls

NO_CALLS = "No calls were counted by an SDK, so the effect isn't known."
NO_CALLS_THERE = "No calls were counted in the environments where this applies, so the effect isn't known."


@dataclass(frozen=True, slots=True)
class CallEffect:
    contract: str
    """Empty if the record has only one."""
    change: str
    sentence: str

    def __str__(self) -> str:
        return f"{self.contract}: {self.change}. {self.sentence}".removeprefix(": ")


def pair_contracts(old: DesignRecord | None, new: DesignRecord) -> list[tuple[Contract, Contract]]:
    """Return each contract for calls with its earlier self, which is empty if it is new."""
    old_contracts = old.contracts if old else ()
    earlier = {index: old_contracts[old_index] for index, old_index in match(old_contracts, new.contracts).items()}
    pairs = [(earlier.get(index, Contract()), contract) for index, contract in enumerate(new.contracts)]
    return [(before, after) for before, after in pairs if after.name and after.protocol in CALL_PROTOCOLS]


def list_effects(traffic: Traffic, old: DesignRecord | None, new: DesignRecord) -> list[CallEffect]:
    effects = []
    for before, after in pair_contracts(old, new):
        environments = traffic.list_environments(before.name, after.name)
        if before.policy != after.policy and (before.name or environments):
            name = str(after.name) if len(new.contracts) > 1 else ""
            for change, sentences in _describe(before, after, environments).items():
                effects.append(CallEffect(name, change.title, " ".join(sentences)))
    return list(dict.fromkeys(effects))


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
    own_policies = (*before.policy.environments, *after.policy.environments)
    for environment in ("", *(own.environment or "" for own in own_policies)):
        for change in list_changes(before, after, environment):
            sentences.setdefault(change, [NO_CALLS_THERE if has_counts else NO_CALLS])
    return sentences
