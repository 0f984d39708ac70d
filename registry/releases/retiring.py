"""What is under way when an integration is retired."""

from registry.design.record.documents import hash_plain
from registry.models import Integration, Revision
from registry.releases.plans import notes
from registry.releases.plans.loading import load_state
from registry.releases.plans.planning import plan_retirement


def describe_endings(integration: Integration) -> list[str]:
    """Say what is under way, and what becomes of it."""
    state = load_state(integration)
    sentences = [notes.describe_ending(ending).headline for ending in plan_retirement(state)]
    for current in state.environments.values():
        if override := current.override:
            sentences.append(
                f"{override.begun_by.name}’s override in {current.environment.name} runs on until "
                f"{override.expires_at:%d %B, %H:%M} UTC: “{override.reason}”"
            )
    draft = integration.current
    if draft and draft.state == Revision.State.IN_REVIEW:
        sentences.append(f"Version {draft.version} is in review. Withdraw it first.")
    if draft and draft.state == Revision.State.DRAFT:
        sentences.append(f"The draft {draft.version} stays in the history, and can never be approved.")
    return sentences


def hash_endings(endings: list[str]) -> str:
    return hash_plain(endings) if endings else ""
