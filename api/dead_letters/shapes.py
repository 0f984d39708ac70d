"""Request and response types for dead letters and redrives."""

from datetime import datetime
from typing import Annotated, Any, Literal

from pydantic import Field, StringConstraints

from api.shapes import Page, Reason, Shape, Text

Key = Annotated[int, Field(ge=1, le=2**53)]
FilterText = Annotated[Text, StringConstraints(max_length=300)]
Mode = Literal["counts", "cursor", "consume"]
LetterState = Literal[
    "open",
    "queued",
    "publishing",
    "published",
    "uncertain",
    "resolved",
    "presumed_resolved",
    "returned",
    "parked",
    "archived",
    "discarded",
    "expired",
]
Age = Literal["", "under-1h", "under-1d", "under-7d", "over-1d", "over-7d", "over-30d"]
RedriveState = Literal[
    "draft", "selecting", "awaiting_approval", "canary", "running", "paused", "finished", "cancelled"
]
Action = Literal["start", "approve", "pause", "resume", "cancel", "change_rate", "skip_wait"]


class DeadLetterSource(Shape):
    """A source of dead letters."""

    id: int
    """The ID of the source."""
    integration: str = Field(examples=["orders-to-loyalty"])
    """The slug of the integration. Empty if the source belongs to a team."""
    team: str
    """The slug of the team that owns a source without a design."""
    environment: str = Field(examples=["production"])
    """The slug of the environment."""
    broker: str = Field(examples=["streams-main"])
    """The broker's name in design records."""
    topic: str = Field(examples=["orders.delivered"])
    """The topic or queue whose dead letters are read, and to which they are sent back. Empty without a design."""
    place: str = Field(examples=["orders.delivered.dead"])
    """The queue, topic or stream that is read."""
    mode: Mode
    """Whether messages are counted, copied or taken over."""
    depth: int | None
    """The number of messages at the last check. Null before the first."""
    oldest_at: datetime | None
    """When the oldest message arrived, if the broker knows."""
    looked_at: datetime | None
    """When the source was last checked."""
    trouble: str
    """Why the last check failed. Empty if it succeeded."""


class SourcePage(Page):
    """A page of sources."""

    items: list[DeadLetterSource]
    """Up to 50 sources, or the number given as `size`, in the order of their creation."""


class Letter(Shape):
    """A message that could not be processed."""

    id: int
    """The ID of the dead letter."""
    state: LetterState
    """The state of the dead letter."""
    wire_id: str
    """The message ID that the consumer sees. It stays the same when the message is sent again."""
    ordering_key: str
    """The key that determines its order. Empty if it has none."""
    error_class: str
    """The type of the error, from the headers."""
    reason: str
    """Why the broker or consumer set it aside, from the headers."""
    message: str
    """The error message, from the headers."""
    origin_conflict: str | None
    """Where it failed, if that isn't the source's topic: a redrive skips it. Empty if the two agree, null if the
    headers allow no comparison.
    """
    event_type: str
    """The CloudEvents type. Empty if unknown."""
    schema_problem: str | None
    """Why the body doesn't match the design's schema. Empty if it does, null if it was not checked."""
    died_at: datetime
    """When it failed."""
    is_result_unknown: bool
    """Whether it is `uncertain` although it was delivered: nothing shows that it was processed."""
    redrive_count: int
    """How often this message was redriven."""
    assignee: str | None
    """The username of the assigned person. Null if unassigned."""
    parent: int | None
    """The dead letter that was redriven and failed again as this one."""


class LetterSearch(Shape):
    """The progress of a search in bodies, headers and stacks. It goes from the newest message to the oldest."""

    state: Literal["running", "done", "stopped", "full"]
    """`full` means that it ended at 10,000 matches."""
    examined: int
    """The number of messages that were searched."""
    remaining: int
    """The number of messages that the search hasn't reached."""
    unreadable: int
    """The number of messages without a match whose body is deleted, not decoded, or hidden as a whole."""


class SearchAct(Shape):
    """An action on a search."""

    body: FilterText
    """The text that is searched for."""
    act: Literal["stop", "continue"]
    """The action."""


class LetterPage(Page):
    """A page of dead letters."""

    items: list[Letter]
    """Up to 50 dead letters, or the number given as `size`, the latest failure first."""
    search: LetterSearch | None
    """How far the search for `body` has got. Null without `body`."""
    not_indexed: int
    """The number of messages that `fact` can't find, because their fields aren't read. Counted up to 10,000."""


class LetterHeader(Shape):
    """A header of a message."""

    name: str
    """The header's name."""
    value: str
    """The value as text, with dots in place of what is masked."""
    hidden: bool
    """Whether the value, or a part of it, is masked."""


class LetterPayload(Shape):
    """The body and headers, without masked values."""

    form: Literal["json", "text", "bytes", "hidden", "gone"]
    """The format of the body."""
    body: str
    """The body as text."""
    cut: bool
    """Whether the body was shortened."""
    decoded_from: str
    """The encodings that were removed from the body, such as `gzip, Avro (schema id 7)`."""
    decoding_problem: str
    """Why the body couldn't be decoded. Empty if it was, or didn't have to be."""
    key: str
    """The key as JSON, if it was written with a schema."""
    headers: list[LetterHeader]
    """The headers, in their original order."""


class WholeLetter(Letter):
    """A dead letter with its content."""

    payload: LetterPayload
    """The body and headers."""


IncludedGroup = Literal[
    "invalid", "tombstones", "suspected_envelopes", "envelopes", "keyed", "already_done", "do_not_retry"
]


class NewRedrive(Shape):
    """A new redrive. Select messages by ID or by the other fields."""

    destination: FilterText = ""
    """One of the source's destinations. Default: that of most of the messages. The others are skipped."""
    further_destinations: list[FilterText] = Field(default=[], max_length=20)
    """Further destinations of the source whose messages are sent too."""
    unknown_origin_to: FilterText | None = None
    """Where messages of unknown origin go; empty to skip them. Default: the topic of the source's design, or
    `destination` if the source has no other.
    """
    letters: list[Key] = Field(default=[], max_length=1_000)
    """The IDs of the messages. Default: all that match the other fields."""
    group: Key | None = None
    """Messages of this group of causes."""
    error_class: FilterText = ""
    """Messages with exactly this error."""
    event_type: FilterText = ""
    """Messages with this event type."""
    origin: FilterText = ""
    """Messages that failed in this topic or queue."""
    consumer: FilterText = ""
    """Messages that failed in this consumer."""
    ordering_key: FilterText = ""
    """Messages with this ordering key."""
    wire_id: FilterText = ""
    """The message with this message ID."""
    assignee: FilterText = ""
    """Messages assigned to this username. `~me` for yourself, `~nobody` for unassigned ones."""
    q: FilterText = ""
    """Messages whose error, ID or key contains this text."""
    body: FilterText = ""
    """Messages with this text or `field=value` in their content. The search for it must be done."""
    facts: dict[str, FilterText] = Field(default={}, max_length=10, examples=[{"tenant": "nl"}])
    """Messages with these values in the source's searchable fields and headers."""
    age: Age = ""
    """Messages that failed within, or before, this time."""
    since: datetime | None = None
    """Messages that failed at or after this time."""
    until: datetime | None = None
    """Messages that failed at or before this time."""
    limit: Key | None = None
    """Only so many of these messages, the oldest first."""
    reason: Reason
    """Why the messages are redriven."""
    include: list[IncludedGroup] = Field(default=[], max_length=20)
    """The groups of messages that are sent too. Otherwise they stay open, and `plan.groups` counts them."""
    override_reason: Reason = ""
    """Why the design is overridden; default: `reason`. It includes `already_done` and `do_not_retry`, unless `include`
    names one of them.
    """
    accepts_lost_failures: bool = False
    """Whether to send although a second failure may not come back to the source. Otherwise the answer is 409."""
    idempotency_key: Annotated[Text, StringConstraints(max_length=100)]
    """A unique key. A second request with the same key returns the same redrive."""
    rate_per_minute: Key | None = None
    """The maximum rate. Default: half of the design's limit. Without one, 600, or 6,000 for up to 50 messages."""
    needs_evidence: bool = True
    """Whether a wave waits for `skip_wait` if the broker can't tell what became of the one before."""


class RedriveAct(Shape):
    """An action on a redrive."""

    act: Action
    """The action."""
    reason: Reason = ""
    """Why. Required to cancel, and to skip a wait."""
    rate_per_minute: Key | None = None
    """The new rate, for `change_rate`."""


class RedriveProgress(Shape):
    """The current number of messages in each state."""

    total: int
    """All messages of the redrive."""
    waiting: int
    """Not sent yet."""
    sending: int
    """Being sent."""
    sent: int
    """Confirmed by the broker."""
    refused: int
    """Refused by the broker or skipped as envelopes, and open again."""
    uncertain: int
    """Sent, but not known to have arrived."""
    skipped: int
    """Left out: in a group that wasn't included, or failed elsewhere than in the destination."""
    cancelled: int
    """Cancelled before they were sent."""
    came_back: int
    """Failed again."""
    resolved: int
    """Reported as processed by the consumer."""
    presumed_resolved: int
    """Taken by a consumer and not come back in time, or marked as processed by a person."""
    processed: int
    """Reported as processed by the consumer or a person. They also count in `resolved` or `presumed_resolved`."""
    stayed_away: int
    """The part of `presumed_resolved` that nobody reported as processed."""
    acknowledged: int
    """Taken by a consumer. They may still fail again."""
    unacknowledged: int
    """Sent, and not known to be taken yet."""
    result_unknown: int
    """Sent, but nothing shows that they were processed. These messages have the state `uncertain`."""
    reopened: int
    """Sent, and then reopened by a person."""


class Redrive(Shape):
    """Dead letters of a source that are sent back to their topic."""

    id: int
    """The ID of the redrive."""
    source: int
    """The ID of the source."""
    state: RedriveState
    """The state of the redrive."""
    wave: int
    """0 while one message is tried, 1 for the next ten, 2 for the rest. Up to 50 messages start at 2."""
    reason: str
    """Why the messages are redriven. If you may not read the reason, a sentence says so."""
    rate_per_minute: int
    """The maximum rate."""
    needs_second: str
    """Why a second person has to approve it. Empty if not required."""
    requested_by: str
    """The username of the person who created it."""
    approved_by: str | None
    """The username of the person who approved it."""
    paused_because: str
    """Why it is paused. Empty if it isn't."""
    trouble: str
    """What it waits for, such as a blocked broker or the consumer. At its end, which envelopes it skipped."""
    plan: dict[str, Any]
    """The plan when it was created, as the dialog shows it. `warnings` has the worst first, each with a `code`, a
    `mark`, a `title` and a `detail`. The `letters` of the `groups` add up to `chosen`, of which `left_out` stay open.
    `events` is how many messages the destinations get, or null if there are too many to compare. People who may
    not read the messages only get the numbers, the destination, the groups and the checks.
    """
    progress: RedriveProgress
    """The current progress."""


class Redrives(Page):
    """A page of redrives."""

    items: list[Redrive]
    """Up to 20 redrives, or the number given as `size`, newest first."""


class Resolved(Shape):
    """Redriven messages that the consumer has processed."""

    integration: str = Field(examples=["orders-to-loyalty"])
    """The slug of the integration."""
    attempts: list[Key] = Field(min_length=1, max_length=1_000)
    """The values of the header x-registry-attempt of messages that were processed, or skipped as duplicates."""
    group: str | None = Field(default=None, max_length=300, examples=["loyalty-workers"])
    """The consumer group that processed them. Messages that were redriven for another group are ignored."""


class ResolvedTaken(Shape):
    """The result of the report."""

    resolved: int
    """The number of messages newly marked as processed."""
