"""The consequences and the verdict of a change, as sentences that tests compare."""

from registry.design.diff import assess, judge_records
from registry.design.record import DesignRecord


def describe_consequences(old: DesignRecord | None, new: DesignRecord) -> list[str]:
    """Return the effects as short sentences, or [] if there are no important ones."""
    verdict = judge_records(old, new)
    sentences = [str(consequence) for consequence in assess(old, new, verdict.definition_effects)]
    if verdict.name == "breaking":
        sentences.append("Breaking: consumers of the approved version may fail.")
    elif verdict.name == "not_compared":
        sentences.append("Not compared: some changes may break consumers of the approved version.")
    return sentences
