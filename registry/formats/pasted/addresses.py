"""Reads e-mail addresses as people paste them: from a mail program, as a list, or as rows of a spreadsheet."""

import re
import unicodedata
from collections.abc import Collection
from dataclasses import dataclass, field

_PIECE = re.compile(r'"[^"]*"|<[^<>]*>|[;,\t]|[^\s;,<>"]+|\S')
_HEADER_NAME = re.compile(r"^\s*(?:to|cc|bcc|from|an|von):", re.IGNORECASE)
_COLUMN_NAME = re.compile(r"\b(?:e-?)?mail(?!\.)", re.IGNORECASE)
_MISTYPED_ADDRESS = re.compile(r"\S+\.[a-z]{2,}")
_SEPARATORS = (";", ",", "\t")


@dataclass(frozen=True, slots=True)
class Addressee:
    email: str
    name: str = ""
    teams: tuple[str, ...] = ()


@dataclass(slots=True)
class PastedAddresses:
    by_email: dict[str, Addressee] = field(default_factory=dict)
    """In lower case. An address is whatever has an @, so the caller validates it."""
    stray_texts: list[str] = field(default_factory=list)
    """What belongs to no address."""

    def add(self, email: str, name: str, teams: tuple[str, ...] = ()) -> None:
        earlier = self.by_email.get(email, Addressee(email))
        all_teams = tuple(dict.fromkeys((*earlier.teams, *teams)))
        self.by_email[email] = Addressee(email, earlier.name or _clean_name(name), all_teams)


def parse(text: str, team_names: Collection[str] = ()) -> PastedAddresses:
    """`team_names`, in lower case, tell a row's team from its name."""
    pasted = PastedAddresses()
    visible_text = "".join(character for character in text if unicodedata.category(character) != "Cf")
    lines = visible_text.strip().splitlines()
    if len(lines) > 1 and "@" not in lines[0] and _COLUMN_NAME.search(lines[0]):
        del lines[0]
    for line in lines:
        pieces = _PIECE.findall(_HEADER_NAME.sub("", line))
        has_one_address = sum("@" in piece for piece in pieces) == 1
        if has_one_address and ("\t" in line or "<" not in line):
            _read_row(pieces, team_names, pasted)
        else:
            _read_list(pieces, pasted)
    return pasted


def _read_row(pieces: list[str], team_names: Collection[str], pasted: PastedAddresses) -> None:
    """The name stands before the address, or in the first cell after it. Further cells are teams."""
    separator = next((mark for mark in ("\t", ";") if mark in pieces), ",")
    position = next(index for index, piece in enumerate(pieces) if "@" in piece)
    leading_cells = _split_cells(pieces[:position], separator)
    name_parts: list[str] = []
    teams = []
    for cell in [*leading_cells, *_split_cells(pieces[position + 1 :], separator)]:
        if _MISTYPED_ADDRESS.fullmatch(cell) and cell.lower() not in team_names:
            pasted.stray_texts.append(cell)
        elif cell.lower() in team_names or (name_parts and cell not in leading_cells):
            teams.append(cell)
        else:
            name_parts.append(cell)
    pasted.add(_clean_address(pieces[position]), " ".join(name_parts), tuple(teams))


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


def _split_cells(pieces: list[str], separator: str) -> list[str]:
    cells: list[list[str]] = [[]]
    for piece in pieces:
        if piece == separator:
            cells.append([])
        else:
            cells[-1].append(piece)
    return list(filter(None, map(_join, cells)))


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
