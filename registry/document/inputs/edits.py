"""An edit says which thing it changes, what the person saw, and what they want. Its outcome says what became of it."""

from typing import Annotated, Literal

from pydantic import BaseModel, Field

from registry.document.pasted.lacking_rows import RemovalQuestion
from registry.document.pasted.tables import Question

PlaceId = Annotated[str, Field(pattern=r"^[A-Za-z0-9_.~-]*$", max_length=500)]
Key = Annotated[str, Field(pattern=r"^[A-Za-z0-9-]*$", max_length=40)]
Reason = Literal["unreadable", "new_name", "clash", "gone", "refused"]


class TypedText(BaseModel):
    place: PlaceId
    text: str
    seen: str = ""
    """The text that the field had before."""
    row_above: PlaceId = ""
    is_new_row: bool = False


class UnsavedText(TypedText):
    """Text that waits for a decision of its author."""

    label: str = ""
    reason: Reason
    message: str
    theirs: str = ""
    """After a clash: the text that is saved."""


class Edit(BaseModel):
    """Typed texts, a button, or both. `DraftEdit` explains the keys."""

    key: Key = ""
    window: Key = ""
    turn: Key = ""
    texts: list[TypedText] = []
    verb: str = ""
    place: PlaceId = ""
    text: str = ""
    """What the button takes, such as pasted cells."""
    answers: dict[str, str] = {}
    """What the person has said about the pasted table."""
    seen_edits: int = Field(default=0, ge=0, lt=2**31)
    """How many edits of the draft the page showed when the button was pressed."""


class Outcome(BaseModel):
    saved: dict[str, str] = {}
    """The saved texts by place, in the document's spelling."""
    unsaved: list[UnsavedText] = []
    refusal: str = ""
    """Why the button did nothing."""
    question: Question | RemovalQuestion | None = None
    remarks: list[str] = []
    focus: str = ""
    """The place at which the author goes on."""
    opens: bool = False
    """Whether that place is a new block."""
