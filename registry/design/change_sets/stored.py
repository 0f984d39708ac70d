"""The JSON that a change set stores. Rows of older releases lack the newer keys, so read those with a default."""

from collections.abc import Sequence
from typing import Any, Literal, TypedDict


class Recipe(TypedDict, total=False):
    """What the edits of each record are derived from. It is empty for adopted designs and applied files."""

    # Each kind uses some of the keys below: it copies a draft's change, sets values, changes a provider's API, adds an
    # environment's URLs, replaces a system, fixes a finding, or submits drafts as they are.
    kind: Literal["copy", "values", "api", "environment", "replacement", "finding", "drafts"]
    # Of a copy: the draft, and the documents before and after its change.
    draft: int
    etag: str
    before: dict[str, Any]
    after: dict[str, Any]
    # Of values, and of an API: pointers with their values, for the contracts of `provider` or of `api`, which holds
    # `ApiTraits`. A `route` names one operation of that API.
    values: list[tuple[str, Any]]
    provider: str
    api: dict[str, Any]
    route: str
    # Of an environment, a replacement and a finding. `party` replaces `system`, and `code` is that of a rule.
    environment: str
    system: str
    party: dict[str, str]
    code: str
    # Of a set that continues another: its key, and the ETags of its drafts by their keys.
    continues: int
    own_drafts: dict[str, str]
    # What the author has typed and chosen beside the values.
    justifications: dict[str, str]
    due_on: str
    # The entries that are left out, and the decision keys of those that take part despite their doubts.
    unticked: list[int]
    decided: list[str]


class ShownWarning(TypedDict):
    key: str
    code: str
    message: str
    reason: str


class Preview(TypedDict, total=False):
    """What the author saw of one record before submitting, and the consequences that its signers read."""

    # These last as long as the edits: the hash of the version that they were made for, and what came with them.
    edited_hash: str
    doubts: list[str]
    questions: dict[str, str]
    # From each check: the value in force for each edit, and whether the record has nothing left to change.
    old_values: list[str]
    is_done: bool
    # From a check that found no obstacle. The hashes are those of the version in force, and of the edited record.
    base_hash: str
    content_hash: str
    warnings: list[ShownWarning]
    needs_justifications: bool
    # What the author's signature confirms, the roles that have to sign, and why any of them lacks signers.
    meaning: str
    roles: list[str]
    gaps: list[str]
    # The digest of what the approval would release, and the sentences about that.
    forecast: str
    effects: list[str]
    # Of a draft that is submitted as it is.
    etag: str
    has_files: bool
    hint_count: int
    # A sentence about settings that an import has left as text.
    text_settings: str
    # Of a draft with errors: the first ones, and the values, teams and roles that its preview asks for.
    errors: list[dict[str, str]]
    error_count: int
    blanks: list[str]
    teamless: list[str]  # the systems without a team
    sideless: list[str]  # the two systems, if it is open which is the consumer
    # Of a first version: the subjects that it lacks. An answer for all drafts also fills those that are no error.
    unstated: list[str]
    # For its signers: sentences about environments and operations that keep their own value, and about measured calls.
    kept_values: list[str]
    call_effects: list[str]
    other_consequences: list[str]
    # The summary's lines without the items that a list keeps.
    short_lines: Sequence[Sequence[str]]
