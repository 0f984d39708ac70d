"""What is sent to the endpoints of change sets, and what they answer."""

from datetime import datetime
from typing import Any, Literal

from pydantic import Field

from api.shapes import Page, Shape, Text
from registry.change_sets.starting import MAX_RECORDS


class ChangeSetRecords(Shape):
    """Some records."""

    integrations: list[Text] | None = Field(default=None, max_length=MAX_RECORDS)
    """Their slugs. Default: all that the action concerns."""


class NewChangeSet(ChangeSetRecords):
    """What to change: one of `values`, `draft`, `environment`, `system` and `rule`."""

    values: dict[str, Any] = Field(default={}, examples=[{"contracts[*].policy.timeouts.total_ms": 9000}])
    """New values by path. `contracts[*]` is each contract, and null removes a value."""
    provider: Text = ""
    """With `values`: only the records and contracts of this provider."""
    draft: Text = ""
    """The integration in whose draft you made the change."""
    environment: Text = ""
    """The environment whose missing URLs are asked for."""
    system: Text = ""
    """The system to replace."""
    successor: Text = ""
    """The system that replaces it."""
    rule: Text = ""
    """The code of a rule. The values that break it are asked for."""


class ChangeSetCorrections(Shape):
    """Other values for some records of a preview."""

    values: dict[str, dict[str, Text]]
    """For each integration, texts by the paths that its `values` has."""


class ChangeSetSubmission(ChangeSetRecords):
    """Why the records change."""

    title: Text
    """The subject of the request to sign."""
    reason: Text
    """The note for the reviewers."""
    state: str
    """The `state` of the preview that you have read."""
    justifications: dict[str, Text] = {}
    """One justification for the new warnings of each rule, by its code."""
    due_on: Text = Field(default="", examples=["2030-03-15"])
    """The last day for the signatures, in UTC. Default: in seven days."""


class ChangeSetWithdrawal(ChangeSetRecords):
    """Why the reviews end."""

    reason: Text
    """Shown to the signers."""
    discard_drafts: bool = False
    """Whether the drafts are discarded too, except first versions."""


class ChangeSetMove(ChangeSetRecords):
    """Where the records are promoted or rolled back."""

    environment: Text
    """The environment that gets new releases."""
    reason: Text = ""
    """Required to roll back."""


class ChangeSetLine(Shape):
    """A changed value, for display."""

    label: str
    """The field."""
    before: str
    """Empty if it is added."""
    after: str
    """Empty if it is removed."""


class ChangeSetRecord(Shape):
    """One record of a change set."""

    integration: str
    """Its slug."""
    state: Literal["pending", "left_out", "open", "approved", "withdrawn", "changes_requested"]
    """The state of its review, once it has one."""
    obstacle: str
    """Why it is left out."""
    has_own_value: bool
    """Whether a copied change meets another old value than the draft had, or a value of the consumer's own. Such a
    record is only submitted if `integrations` names it.
    """
    values: dict[str, Any]
    """In a preview: the new values by path. An empty text is asked for."""
    warnings: list[str]
    """The reasons for `has_own_value`."""
    changes: list[ChangeSetLine]
    """Everything that differs from the version in force."""
    verdict: Literal["breaking", "not_compared", "harmless"] | None
    """Null if the record wasn't compared."""
    waits_for: list[str]
    """The roles whose signature is missing, for display."""


class ChangeSetProgress(Shape):
    """How far your last action has come."""

    action: str
    """`preview`, `submit`, `sign`, `withdraw`, `promote` or `roll_back`."""
    is_finished: bool
    """Read the set again until this is true."""
    total: int
    """The number of records."""
    done: int
    """The number of those that were tried."""
    refusals: dict[str, str]
    """The reason for each integration that was refused."""


class ChangeSetHead(Shape):
    """A change set without its records."""

    id: int
    """Its number."""
    title: str
    """What changes."""
    reason: str
    """Why it changes."""
    author: str
    """The username of its author."""
    submitted_at: datetime | None
    """Null for a preview."""


class ChangeSet(ChangeSetHead):
    """A change set with the records that you may see."""

    state: str
    """Identifies what a preview shows."""
    warnings: dict[str, list[str]]
    """In a preview: the warnings that need a justification, by rule."""
    progress: ChangeSetProgress | None
    """Null if you have done nothing with the set."""
    records: list[ChangeSetRecord]
    """Its records."""


class ChangeSetPage(Page):
    """A page of change sets."""

    items: list[ChangeSetHead]
    """The newest first."""
