"""Request and response types. The responses, the API description and the tests are derived from them."""

from datetime import UTC, datetime
from typing import Annotated, Any, Literal, Self

from pydantic import AwareDatetime, BaseModel, ConfigDict, Field, StringConstraints

Timestamp = Annotated[AwareDatetime, Field(ge=datetime(2000, 1, 1, tzinfo=UTC), lt=datetime(2100, 1, 1, tzinfo=UTC))]
Total = Annotated[int, Field(ge=0, le=2**53)]
ReleaseNumber = Annotated[int, Field(ge=1, le=2**53)]
Text = Annotated[str, StringConstraints(strict=True)]
IntegrationState = Literal["proposed", "active", "deprecated", "retired"]
RevisionState = Literal["draft", "in_review", "approved", "superseded", "discarded"]
ReviewState = Literal["open", "approved", "withdrawn", "changes_requested"]


class Shape(BaseModel):
    """A piece of an answer or of a request."""

    model_config = ConfigDict(
        extra="forbid", use_attribute_docstrings=True, hide_input_in_errors=True, defer_build=True
    )

    @classmethod
    def from_attributes(cls, source: object, /, **fields: Any) -> Self:
        """Build the shape from `fields`, and take each other field from the attribute of that name in `source`."""
        copied_fields = {name: getattr(source, name) for name in cls.model_fields if name not in fields}
        return cls.model_validate(copied_fields | fields)


class Page(Shape):
    """A page of a list. Subclasses say what the items are."""

    items: list[Any]
    next: str | None
    """The URL of the next page. Null on the last page."""
    previous: str | None
    """The URL of the previous page. Null on the first page."""


class VersionInBrief(Shape):
    """A version of an integration."""

    version: str = Field(examples=["1.0"])
    """The version number."""
    state: RevisionState
    """The state of the version."""
    url: str = Field(examples=["/api/v1/integrations/orders-to-payments/revisions/1.0"])
    """The URL of the document."""


class MissingRole(Shape):
    """A role whose signature a review still needs."""

    role: str = Field(examples=["provider_lead"])
    """The role, as in a signature."""
    count: int = Field(ge=1)
    """The number of signatures that are missing."""
    teams: list[str] = Field(examples=[["payments"]])
    """For a lead's role: the teams whose leads can sign next."""


class ReviewWait(Shape):
    """Something that has to happen before a review is approved."""

    action: str = Field(examples=["sign"])
    """`sign`, `answer` or `resolve` a comment, `resubmit` the version, or `mend`: an administrator adds people."""
    people: list[str] = Field(examples=[["paul"]])
    """The usernames of those who can do it, including delegates. May be empty."""
    role: str | None = Field(examples=["provider_lead"])
    """The role to sign."""
    thread: int | None
    """The ID of the comment's thread."""
    is_held: bool
    """Whether it is the last signature, and has to wait until the comments are resolved."""


class FieldProblem(Shape):
    """An invalid value."""

    pointer: str = Field(examples=["contracts[payments-api].policy.retry.max_retries"])
    """The path of the field. Empty for the whole body."""
    detail: str = Field(examples=["is more than 10"])
    """What is wrong."""
    fix: str = Field(examples=["Write 10 or less."])
    """How to fix it."""


class Problem(Shape):
    """An error, as defined by RFC 9457."""

    type: str = Field(examples=["/api/problems/invalid"])
    """The URL of a page that explains this kind of error."""
    title: str
    """The kind of error."""
    status: int = Field(ge=400, le=599)
    """The HTTP status."""
    detail: str
    """What happened."""
    fix: str
    """How to fix it."""
    instance: str
    """The URL of the request."""
    errors: list[FieldProblem] | None = None
    """The invalid fields."""
    current_etag: str | None = None
    """With status 412: the current ETag."""
    current: dict[str, Any] | None = None
    """With status 412: the current document."""


class Check(Shape):
    """A check and its result."""

    text: str
    """The statement that was checked."""
    holds: bool
    """Whether it is true."""


class VerifiedSignature(Shape):
    """A verified signature."""

    role: str
    """The role that signed."""
    name: str
    """The signer's name at that time."""
    on_behalf_of: str
    """The person the signer represented. Empty without delegation."""
    is_alone: bool = False
    """Whether the author approved the version without a second person."""
    meaning: str
    """The statement that was signed."""
    signed_at: datetime
    """When it was signed."""
    void_reason: str | None
    """Why it is void. Null if it is valid."""
    key_id: str
    """The ID of the signing key, as in /api/v1/keys."""
    signature: str
    """The Ed25519 signature in base64."""
    genuine: bool
    """Whether all checks passed."""
    checks: list[Check]
    """The checks."""


class VerifiedReview(Shape):
    """A verified review round."""

    integration: str
    """The integration's slug."""
    version: str
    """The version number."""
    round: int
    """The number of the round, starting at 1."""
    state: ReviewState
    """The state of the review."""
    genuine: bool
    """Whether the document and all signatures are unchanged."""
    checks: list[Check]
    """The checks of the document."""
    signatures: list[VerifiedSignature]
    """All signatures, including void ones."""


class VerifiedRelease(Shape):
    """A verified release."""

    integration: str
    """The integration's slug."""
    environment: str
    """The slug of the environment."""
    number: int
    """The release number in that environment."""
    etag: str
    """The ETag that services receive."""
    in_force: bool
    """Whether it is the current release there."""
    genuine: bool
    """Whether its content is unchanged."""
    checks: list[Check]
    """The checks."""


class Verification(Shape):
    """The result of a verification."""

    content_hash: str = Field(pattern="^[0-9a-f]{64}$")
    """The SHA-256 of the record's canonical JSON."""
    genuine: bool
    """Whether everything is unchanged."""
    approved: bool
    """Whether a review approved this document."""
    reviews: list[VerifiedReview]
    """The review rounds, oldest first."""
    releases: list[VerifiedRelease]
    """The releases, newest first."""
    page: str
    """The console page with the same result."""


class Key(Shape):
    """A public key."""

    id: str = Field(pattern="^[0-9a-f]{16}$")
    """The ID used in signatures: the first 16 hex digits of the key's SHA-256."""
    algorithm: Literal["Ed25519"]
    """The signature algorithm."""
    key: str = Field(pattern="^[0-9a-f]{64}$")
    """The public key in hex."""


class Keys(Shape):
    """The registry's public keys."""

    keys: list[Key]
    """The current key first, then retired ones."""


HitKind = Literal[
    "integration",
    "contract",
    "operation",
    "error",
    "event",
    "topic",
    "scenario",
    "alert",
    "section",
    "system",
    "team",
    "environment",
    "tag",
    "person",
    "revision",
    "release",
    "act",
]


class Hit(Shape):
    """A search result."""

    title: str = Field(examples=["POST /payments"])
    """The title."""
    where: list[str] = Field(examples=[["Orders to payments", "Contracts", "payments-api"]])
    """The path to it, with display names."""
    slug: str = Field(examples=["orders-to-payments"])
    """The slug of the integration, system, team, environment or tag. For a person, the username. Empty for a
    connected queue.
    """
    pointer: str = Field(examples=["contracts[payments-api].operations[create-payment]"])
    """The path in the latest record. Empty if it is not part of a record."""
    field: str = Field(examples=["Summary"])
    """The field that contains the fragment."""
    fragment: str = Field(examples=["Reserve the amount on the customer's card."])
    """The text around the match."""
    url: str | None = Field(examples=["/api/v1/integrations/orders-to-payments"])
    """The URL of the resource. Null if the API has none."""


class Hits(Shape):
    """The results of one kind."""

    kind: HitKind
    """The kind of result."""
    count: int = Field(ge=1)
    """The number of results, or a lower bound if `is_bounded` is true."""
    is_bounded: bool
    """Whether there may be more results than `count`."""
    items: list[Hit]
    """The best results first."""


class SearchAnswer(Shape):
    """Search results."""

    groups: list[Hits]
    """The results by kind."""
    instead: dict[str, list[str]] = Field(examples=[{"pyaments": ["payments"]}])
    """Replacements for words without results."""
    problems: list[str]
    """Filters that were not recognized and therefore ignored."""
    took_too_long: bool
    """Whether the search was stopped. Try a more specific word."""


ReleaseKind = Literal[
    "approval",
    "published",
    "scheduled",
    "promoted",
    "rolled_back",
    "overridden",
    "override_ended",
    "restored",
    "rollout",
]
Uptake = Literal["on", "behind", "refused", "differs", "silent", "unknown"]
Reason = Annotated[str, StringConstraints(strict=True, max_length=2_000)]
# The release that a caller takes for the current one. 0 means no release, and None that it names none.
SeenRelease = Annotated[int | None, Field(default=None, ge=0, le=2**53)]
