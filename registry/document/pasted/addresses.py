"""Reads e-mail addresses as people paste them: from a mail program, as a list, or as rows of a spreadsheet."""

import re
import unicodedata
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from registry.design.record.findings import InvalidRecord

from . import UnreadableText
from .cells import Row, count_filled
from .tables import Question, Table, Target, read_table

_PIECE = re.compile(r'"[^"]*"|<[^<>]*>|[;,\t]|[^\s;,<>"]+|\S')
_HEADER_NAME = re.compile(r"^\s*(?:to|cc|bcc|from|an|von):", re.IGNORECASE)
_COLUMN_NAME = re.compile(r"\b(?:e-?)?mail(?!\.)", re.IGNORECASE)
_BARE_ADDRESS = re.compile(r"[^\s@<>,;]+@[^\s@<>,;]+")
_LABELS = {
    "email": "E-mail address",
    "name": "Full name",
    "first": "First name",
    "last": "Last name",
    "team": "Teams",
    "role": "Role",
}
_SEPARATORS = (";", ",", "\t")


@dataclass(frozen=True, slots=True)
class Addressee:
    email: str
    name: str = ""
    teams: tuple[str, ...] = ()
    role: str = ""


@dataclass(slots=True)
class PastedAddresses:
    by_email: dict[str, Addressee] = field(default_factory=dict)
    """In lower case. An address is whatever has an @, so the caller validates it."""
    stray_texts: list[str] = field(default_factory=list)
    """What belongs to no address."""
    question: Question | None = None
    """The columns that the person has assigned."""

    def add(self, email: str, name: str, teams: tuple[str, ...] = (), role: str = "") -> None:
        earlier = self.by_email.get(email, Addressee(email))
        all_teams = tuple(dict.fromkeys((*earlier.teams, *teams)))
        self.by_email[email] = Addressee(email, earlier.name or _clean_name(name), all_teams, earlier.role or role)


def parse(text: str, answers: Mapping[str, str]) -> PastedAddresses:
    """Raises UnclearTable."""
    visible_text = "".join(character for character in text if unicodedata.category(character) != "Cf")
    if table := _find_table(visible_text, answers):
        return _read_rows(table)
    pasted = PastedAddresses()
    lines = visible_text.strip().splitlines()
    if len(lines) > 1 and "@" not in lines[0] and _COLUMN_NAME.search(lines[0]):
        del lines[0]
    for line in lines:
        _read_list(_PIECE.findall(_HEADER_NAME.sub("", line)), pasted)
    return pasted


def _recognize(headings: Row, rows_below: Sequence[Row]) -> list[str]:
    roles = {_normalize(label): role for role, label in _LABELS.items()} | {role: role for role in _LABELS}
    return [roles.get(_normalize(heading), "") for heading in headings]


def _normalize(heading: str) -> str:
    return re.sub(r"[\W_]", "", heading.lower())


def _find_table(text: str, answers: Mapping[str, str]) -> Table | None:
    """A list has separators too. A table has headings, or a column of addresses beside other cells."""
    try:
        table = read_table(text, Target(_LABELS, _recognize, ("team",)), answers)
    except UnreadableText, InvalidRecord:
        return None
    if len(table.roles) == 1:
        return None
    if table.answers or table.heading_number:
        return table
    rows = [row for row in table.rows if "@" in "".join(row)]
    address_count = sum("".join(row).count("@") for row in rows)
    has_address_column = any(all(map(_BARE_ADDRESS.fullmatch, column)) for column in zip(*rows, strict=True))
    has_other_cells = sum(map(count_filled, rows)) > address_count
    return table if has_address_column and has_other_cells and (len(rows) > 1 or address_count == 1) else None


def _read_rows(table: Table) -> PastedAddresses:
    table.other_separators = []
    table.require_roles()
    if "email" not in table.roles:
        raise table.ask("Choose the column with the e-mail addresses.")
    pasted = PastedAddresses(question=table.build_question() if table.answers else None)
    pasted.stray_texts += [line for line in table.lines_above if "@" in line]
    for row in table.body:
        cells = dict(zip(table.roles, row, strict=True))
        name_parts = [cells.get("first", ""), cells.get("last", "")]
        if cells.get("name") and not all(name_parts):
            # Beside a column of first names, Name may hold only the last name.
            first, last = (part if part not in cells["name"].replace(",", " ").split() else "" for part in name_parts)
            name_parts = [first, cells["name"], last]
        teams = tuple(cell for role, cell in zip(table.roles, row, strict=True) if role == "team" and cell)
        if cells["email"].count("@") == 1:
            email = _clean_address(cells["email"].rpartition("<")[2])
            pasted.add(email, " ".join(name_parts), teams, cells.get("role", ""))
        elif row != table.headings:
            pasted.stray_texts.append(" ".join(filter(None, row)))
    return pasted


def _read_list(pieces: list[str], pasted: PastedAddresses) -> None:
    """A comma inside a name separates nothing, as in Archer, Ann <ann@example.com>."""
    words: list[str] = []
    for piece, following in zip([*pieces, ";"], [*pieces[1:], ";", ";"], strict=False):
        is_shown_name = following.startswith("<") and not piece.startswith("<")
        if "@" in piece and not is_shown_name:
            if words[-1:] == [","]:
                pasted.stray_texts.append(_join(words))
                words = []
            pasted.add(_clean_address(piece), _join(words))
            words = []
        elif piece == ";" or piece.startswith("<"):
            if stray_text := _join([*words, piece]):
                pasted.stray_texts.append(stray_text)
            words = []
        elif words or piece not in _SEPARATORS:
            words.append(piece)


def _join(words: list[str]) -> str:
    return " ".join(words).replace(" ,", ",").strip(" \t,;\"'•*-")


def _clean_address(piece: str) -> str:
    return piece.strip(" <>()[]\"'.").lower().removeprefix("mailto:")


def _clean_name(name: str) -> str:
    if "@" in name:
        return ""
    # Directories add a department in brackets.
    last_name, _, first_name = name.lstrip("(").partition("(")[0].rstrip(")").partition(",")
    return " ".join(f"{first_name} {last_name}".split())
