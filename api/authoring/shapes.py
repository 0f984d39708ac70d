"""Request and response types for design records."""

from datetime import date, datetime
from typing import Any, Literal

from pydantic import Field

from api.shapes import (
    IntegrationState,
    MissingRole,
    Page,
    ReviewState,
    ReviewWait,
    RevisionState,
    Shape,
    Text,
    VersionInBrief,
)


class VersionInEnvironment(Shape):
    """A version that an environment serves."""

    environment: str = Field(examples=["production"])
    """The slug of the environment."""
    version: str = Field(examples=["1.0"])
    """The number of the version."""


class Integration(Shape):
    """A connection between systems."""

    slug: str = Field(examples=["orders-to-payments"])
    """The name used in URLs."""
    name: str = Field(examples=["Orders to payments"])
    """The display name."""
    project: str
    """The project, from the latest version."""
    state: IntegrationState
    """The state of the integration."""
    stage: Literal["connected", "signed", "in_review", "unsigned", "planned", "retired"]
    """The first four run in production: with a signed version, or because someone has marked them as running."""
    sheet_id: str = Field(examples=["IF-007"])
    """The ID of the spreadsheet's row that it was imported from. Empty if there is none."""
    type: str = Field(examples=["synchronous"])
    """The type, from the latest version. Empty if not set."""
    criticality: str = Field(examples=["critical"])
    """The criticality, from the latest version. Empty if not set."""
    purpose: str
    """The purpose, from the latest version."""
    owner: str | None = Field(examples=["ann"])
    """The username of the person to ask about it."""
    tags: list[str] = Field(examples=[["pci", "peak-season"]])
    """The tags, in alphabetical order."""
    custom_fields: dict[str, str] = Field(examples=[{"cost-centre": "4711"}])
    """The values of the organisation's own fields, from the latest version."""
    review_due_on: date | None
    """When the version in force has to be confirmed. Null if its criticality has no review period."""
    ends_on: date | None
    """The last day of a deprecated integration, if one is set."""
    errors: int = Field(ge=0)
    """The number of errors in the latest version, as of the last check."""
    warnings: int = Field(ge=0)
    """The number of warnings, as of the last check."""
    newest: VersionInBrief | None
    """The latest version: a draft, one in review, or the one in force."""
    in_force: VersionInBrief | None
    """The newest approved version. Null before the first approval."""
    live: list[VersionInEnvironment]
    """What the environments serve, with both versions of a rollout. Empty once it is retired."""
    created_at: datetime
    """When the integration was created."""
    updated_at: datetime
    """When its record or state last changed. Changes of owner and tags don't count."""
    url: str = Field(examples=["/api/v1/integrations/orders-to-payments"])
    """The URL of this integration."""


class IntegrationPage(Page):
    """A page of integrations."""

    items: list[Integration]
    """Up to 50 integrations, or the number given as `size`."""


class NewName(Shape):
    """What stands outside an integration's record. What you leave out stays."""

    name: Text | None = Field(default=None, examples=["Orders to payments"])
    """The display name, up to 200 characters on one line."""
    is_running: bool | None = None
    """Whether it runs in production, although no signed version is live there."""


class NewIntegration(Shape):
    """A new integration."""

    name: Text = Field(examples=["Orders to payments"])
    """The display name, up to 200 characters on one line."""
    slug: Text = Field(examples=["orders-to-payments"])
    """The name used in URLs: lower-case letters, digits, dots and hyphens. It can't be changed later."""
    project: Text = Field(default="", examples=["Checkout"])
    """The project the integration belongs to."""
    document: dict[str, Any] = Field(default={}, json_schema_extra={"x-component": "DesignRecord"})
    """The design record of the first draft. It may be incomplete."""


class Revision(Shape):
    """A version of the design record."""

    version: str = Field(examples=["0.1"])
    """The version number, such as 1.0."""
    number: int = Field(ge=1)
    """The position in the history, starting at 1."""
    state: RevisionState
    """The state. Only drafts can be changed."""
    etag: str = Field(examples=['"1-44136fa355b3678a"'])
    """The value to send as If-Match when saving or submitting."""
    content_hash: str = Field(pattern="^[0-9a-f]{64}$")
    """The SHA-256 of the document's canonical JSON."""
    section_hashes: dict[str, str]
    """The SHA-256 of each section's canonical JSON."""
    change_note: str
    """The author's description of the change."""
    based_on: str | None
    """The version that this one started from."""
    created_by: str = Field(examples=["ann"])
    """The username of the person who created it."""
    created_at: datetime
    """When it was created."""
    updated_at: datetime
    """When it was last saved."""
    approved_at: datetime | None
    """When the last signature approved it."""
    url: str
    """The URL of the document."""


class Revisions(Shape):
    """The versions of an integration."""

    items: list[Revision]
    """The versions, newest first."""


class Elsewhere(Shape):
    """A field in another integration's record."""

    integration: str
    """The slug of the integration."""
    version: str
    """The version in force, or the latest one if none is approved."""
    state: RevisionState
    """The state of that version."""
    path: str = Field(examples=["contracts[stock-grpc]"])
    """The path of the field."""


class Finding(Shape):
    """The result of a rule."""

    key: str = Field(examples=["retry-exceeds-total contracts[payments-api].policy"])
    """The key for its justification."""
    code: str
    """The rule. Its help page is /rules/{code}/."""
    severity: Literal["error", "warning", "hint"]
    """An error prevents submission, a warning needs a justification, a hint is a suggestion."""
    path: str = Field(examples=["contracts[payments-api].policy.retry.max_retries"])
    """The path of the field."""
    message: str
    """What is wrong."""
    fix: str
    """How to fix it."""
    others: list[Elsewhere] = []
    """The fields in other integrations that it was compared with. Empty for rules that check a single record."""
    is_checklist: bool = False
    """Whether it is a hint about something that is not stated yet."""


class Findings(Shape):
    """The findings of a version."""

    version: str
    """The version that was checked."""
    etag: str
    """The ETag of the document that was checked."""
    items: list[Finding]
    """The findings, in the order of the document."""


class LandscapeFinding(Elsewhere):
    """A finding across integrations, as seen from one of them."""

    code: str
    """The rule. Its help page is /rules/{code}/."""
    severity: Literal["error", "warning", "hint"]
    """A warning needs a justification when the record is submitted, a hint is a suggestion."""
    message: str
    """What is wrong."""
    fix: str
    """How to fix it."""
    others: list[Elsewhere]
    """The fields in other integrations. Long lists are shortened."""


class LandscapeFindings(Page):
    """A page of findings across integrations, the most severe first."""

    taken_at: datetime | None
    """When all integrations were last checked. Null if they never were."""
    items: list[LandscapeFinding]
    """Up to 50 findings, or the number given as `size`."""


class DraftValues(Shape):
    """The values to change."""

    values: dict[str, Any] = Field(
        max_length=100, examples=[{"contracts[payments-api].policy.timeouts.connect_ms": 450}]
    )
    """The new values by path, applied in order. A path names an item of a list in brackets, as findings do. `null`
    removes a value or an item, and an object or a list replaces the old one whole. A path creates the item of an
    environment, a status or an operation's policy. To add another named item, send an object to its path.
    """


class Submission(Shape):
    """A request for review."""

    change_note: Text = Field(examples=["Longer read timeout, after the incident of 3 March."])
    """What changed and why, for the reviewers."""
    justifications: dict[Text, Text] = Field(
        default={}, examples=[{"breaker-without-alert contracts[ledger]": "The job alerts."}]
    )
    """A justification for each warning, by the finding's key. A refusal has that key as its `pointer`."""
    justification: Text = ""
    """The justification for all warnings that `justifications` doesn't name, in place of their earlier ones."""
    author: Text = ""
    """For a machine account: the username of the architect who signs as author. Default: its owner."""
    dispute: Text = ""
    """Why the change breaks no consumer, against the verdict. Reviewers sign it, and the major version stays."""
    same_meaning: bool = False
    """The author's claim that new words mean the same. If only words change, one approver is then enough."""
    due_on: Text = Field(default="", examples=["2030-03-15"])
    """The last day for the signatures, in UTC. Default: in seven days."""
    readers: list[Text] = Field(default=[], max_length=20, examples=[["ben"]])
    """The usernames of colleagues who are asked to read it. That is no signature, and blocks nothing."""


class Restoration(Shape):
    """The sections to restore."""

    sections: list[Text] = Field(default=[], examples=[["contracts", "topics"]])
    """The sections to restore. Default: all."""


class Signature(Shape):
    """A role's signature."""

    role: Literal["author", "consumer_lead", "provider_lead", "platform", "privacy", "security", "approver"]
    """The role that signed."""
    username: str
    """The username of the signer."""
    printed_name: str
    """The signer's name at that time."""
    is_alone: bool = False
    """Whether the author approved the version without a second person."""
    meaning: str
    """The statement that was signed."""
    content_hash: str
    """The hash of the signed document."""
    signed_at: datetime
    """When it was signed."""
    key_id: str
    """The ID of the registry's signing key."""
    signature: str
    """The Ed25519 signature of the canonical statement, in base64."""
    voided_at: datetime | None
    """When the signature became void. Null if it is valid."""
    void_reason: str | None
    """Why it is void."""
    is_withdrawn: bool = False
    """Whether it is void because its signer took it back."""


class Review(Shape):
    """A review round of one version."""

    version: str = Field(examples=["0.1"])
    """The version number when it was submitted."""
    round: int = Field(ge=1)
    """The number of the round, starting at 1."""
    state: ReviewState
    """The state of the review."""
    content_hash: str
    """The hash of the document to sign."""
    change_note: str
    """The author's description of the change."""
    findings: list[Finding]
    """The findings at submission."""
    justifications: dict[str, str]
    """The justification for each warning, by the finding's key."""
    dispute: str
    """Why the author thinks that the change breaks no consumer, against the verdict. May be empty."""
    submitted_by: str
    """The username of the person who submitted it."""
    submitted_at: datetime
    """When it was submitted."""
    due_at: datetime
    """When signatures are due."""
    ended_at: datetime | None
    """When the round ended."""
    ended_by: str | None
    """The username of the person who ended it."""
    outcome_note: str
    """Why it was withdrawn, or which changes were requested."""
    sign_offs: list[Signature]
    """The signatures in chronological order, including void ones."""
    missing_roles: list[MissingRole]
    """The roles that still have to sign. Empty once the round has ended."""
    waits: list[ReviewWait]
    """What it waits for, and who can end each wait. Empty once the round has ended."""


class Reviews(Shape):
    """The review rounds of an integration."""

    items: list[Review]
    """The rounds, newest first."""


class FieldChange(Shape):
    """A change of a field or list item."""

    path: str = Field(examples=["contracts[payments-api].policy.timeouts.read_ms"])
    """The path in `to`, or in `from` if it was removed."""
    was: str = Field(examples=["contracts[payments].policy.timeouts.read_ms"])
    """The path in `from`, if a parent was renamed. Otherwise empty."""
    label: str
    """The display name of the field."""
    kind: Literal["added", "removed", "changed", "reformatted", "renamed", "moved"]
    """The kind of change. `reformatted` means the same content in another layout."""
    before: Any = None
    """The value in `from`: the old name of a renamed item, the old position of a moved one."""
    after: Any = None
    """The value in `to`, in the same way."""
    place: int = Field(ge=0)
    """The position of an added item in its list, starting at 1. Otherwise 0."""
    unit: str
    """The unit of both values, if any."""
    breaking: bool
    """Whether the change can break existing clients."""


class Consequence(Shape):
    """An effect of a change."""

    about: str = Field(examples=["payments-api in staging"])
    """The contract, topic, metric or section."""
    what: str = Field(examples=["worst-case time per call"])
    """The affected property."""
    before: str = Field(examples=["2.2 s"])
    """The value before the change. May be empty."""
    after: str = Field(examples=["4.6 s"])
    """The value after the change."""
    ratio: str = Field(examples=["× 2.1"])
    """The value after the change divided by the value before."""
    verdict: Literal["better", "worse", "neutral"]
    """Whether the effect is better or worse, if that is certain."""
    note: str
    """A consequence for the integration."""
    path: str
    """The path of the change that causes it."""
    sentence: str = Field(examples=["payments-api in staging: worst-case time per call 2.2 s → 4.6 s (× 2.1)"])
    """The effect in one sentence."""


class BreakingExample(Shape):
    """A value that one version accepts and the other refuses, as a validator has confirmed."""

    place: str = Field(examples=["request body of POST /payments"])
    """What the value is."""
    text: str = Field(examples=['{"cents": 1}'])
    """The value, written as JSON."""
    accepted_by: Literal["old", "new"]
    """The version in which it is valid."""


class Effect(Shape):
    """A change to an operation, event or schema, with its verdict."""

    verdict: Literal["breaking", "not_compared", "harmless"]
    """Whether it can break a consumer."""
    subject: str = Field(examples=["Money"])
    """The schema, operation or event that changed."""
    what: str = Field(examples=["cents is now a string instead of an integer"])
    """What changed."""
    reason: str = Field(examples=["Callers that read it as before can fail"])
    """Who can fail, or why it was not compared. Empty if it is harmless."""
    reaches: list[str] = Field(examples=[["POST /payments"]])
    """The operations and events that it affects. Empty if it isn't limited to some."""
    example: BreakingExample | None
    """Null if the change doesn't break, or if no value was found that shows it."""


class Difference(Shape):
    """The difference between two versions."""

    old: str | None = Field(alias="from")
    """The older version. Null if there is none."""
    new: str = Field(alias="to")
    """The newer version."""
    breaking: bool
    """Whether the change can break existing clients. Also true if changes were not compared."""
    verdict: Literal["breaking", "not_compared", "harmless"]
    """`not_compared` means that nothing is known to break, but the effect of some changes is unknown."""
    not_compared: list[str]
    """The changes whose effect is unknown."""
    effects: list[Effect]
    """The changes that the verdict rests on."""
    consequences: list[Consequence]
    """The effects, in words and numbers."""
    changes: list[FieldChange]
    """The changed fields, in the order of the document."""


class ImportNote(Shape):
    """A note about a line of the file."""

    file: str
    """The file in a zip archive. Empty if there is only one."""
    line: int | None = Field(ge=1, examples=[12])
    """The line in the file. Null for the whole file."""
    path_in_source: str = Field(examples=["/channels/orders/bindings/kafka"])
    """The path in the file."""
    target: str = Field(examples=["topics[orders.events].partitions"])
    """The path in the document. Empty if it was not imported."""
    text: str
    """What was imported, or why it was not."""
    kind: Literal["taken", "guessed", "left", "passed"]
    """Imported, imported with a guess to check, not imported, or not needed in a design record."""


class ImportGroup(Shape):
    """A value for `only`."""

    name: str
    """A tag, path prefix or channel."""
    count: int = Field(ge=0)
    """The number of operations or messages."""


class ImportedFile(Shape):
    """The result of an import."""

    format: str = Field(examples=["asyncapi"])
    """The detected format."""
    title: str
    """The title given in the file."""
    sha256: str = Field(pattern="^[0-9a-f]{64}$")
    """The SHA-256 of the file."""
    document: dict[str, Any] = Field(json_schema_extra={"x-component": "DesignRecord"})
    """An incomplete design record with the content of the file."""
    understood: list[ImportNote]
    """What was imported, by line."""
    left_out: list[ImportNote]
    """What was not imported, by line, with the reason."""
    groups: list[ImportGroup]
    """The values for `only`, if there are any."""
    attachments: dict[str, str]
    """The content of the document's attachments in Base64, by hash. Attach them to the draft to store them."""


class Attachment(Shape):
    """A file that belongs to a design record."""

    name: str = Field(examples=["flow.png"])
    """The file name, by which notes refer to it."""
    sha256: str = Field(pattern="^[0-9a-f]{64}$")
    """The hash of the content, which the record holds."""
    size: int = Field(ge=1)
    """The size in bytes."""
    media_type: str = Field(examples=["image/png"])
    """The type of a picture, or application/octet-stream."""
    url: str
    """The URL of the content."""
