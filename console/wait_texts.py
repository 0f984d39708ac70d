"""The words for what a review waits for: one sentence for its page, and one row for each wait in lists."""

from collections import Counter
from collections.abc import Iterable

from django.utils.html import format_html, format_html_join
from django.utils.safestring import SafeString

from registry.design.diff.consequence import format_names
from registry.design.phrases import join_words, lower_first
from registry.models import SIDES, Person, Role
from registry.signing.waits import Act, Wait, hide_absences

MAX_NAMED = 2
"""If more people can end a wait, the sentence names their role."""


def describe_waits(waits: list[Wait], reader: Person) -> SafeString:
    """`Waits for Paul to resolve a comment, and then for Ivy to sign.`"""
    lacks_resolver = any(wait.thread and not wait.people for wait in waits)
    waits = [wait for wait in hide_absences(waits, reader) if wait.everyone or wait.is_obstacle]
    clauses = [_describe_obstacle(wait, reader, lacks_resolver=lacks_resolver) for wait in waits if wait.is_obstacle]
    comment_counts = Counter((_name_people(wait, reader), wait.act) for wait in waits if wait.thread)
    for (names, act), count in comment_counts.items():
        clauses.append(_format_clause([names], f"{act} {'a comment' if count == 1 else f'{count} comments'}"))
    signatures = [wait for wait in waits if wait.role]
    if signatures:
        signatures.sort(key=lambda wait: reader not in wait.everyone)
        clauses.append(_format_clause([_name_people(wait, reader) for wait in signatures], "sign"))
    *first_clauses, last_clause = clauses
    if not first_clauses:
        return format_html("Waits {}.", last_clause)
    conjunction = "and then" if any(wait.is_held for wait in signatures) else "and"
    return format_html("Waits {}{} {}.", format_html_join("", "{}, ", zip(first_clauses)), conjunction, last_clause)


def _describe_obstacle(wait: Wait, reader: Person, *, lacks_resolver: bool) -> SafeString:
    if wait.act == Act.MEND:
        missing = "an approver who can resolve a comment" if lacks_resolver else "someone who can sign"
        return _format_clause(["an administrator"], f"add {missing}")
    names = _name_people(wait, reader) if wait.people else "an architect"
    return _format_clause([names], "withdraw it and submit it again")


def _format_clause(names: Iterable[str], deed: str) -> SafeString:
    bold_names = [format_html("<strong>{}</strong>", name) for name in dict.fromkeys(names)]
    return format_html("for {} to {}", SafeString(join_words(bold_names)), deed)


def _name_people(wait: Wait, reader: Person) -> str:
    people = wait.everyone
    if wait.count == 1 and reader in people:
        return "you"
    names = ["you" if person == reader else person.name for person in people]
    if wait.count > 1:
        return join_words(names) if len(people) <= wait.count else f"{wait.count} of {format_names(names)}"
    if len(wait.people) == len(wait.deputies) == 1:
        return f"{names[1]} (for {names[0]})"
    if len(people) <= MAX_NAMED:
        return join_words(names, "or")
    if wait.role in (None, Role.APPROVER):
        return "an approver"
    if wait.role in SIDES:
        return f"a lead of the {SIDES[wait.role]}'s team"
    return f"a member of the {wait.role} team"


def list_rows(waits: list[Wait], reader: Person) -> list[tuple[str, str]]:
    """Return a label and the names for each wait. Comments that wait for the same people share a row."""
    rows = []
    for wait in hide_absences(waits, reader):
        names = format_names(person.name for person in wait.people)
        if wait.deputies:
            names = f"{format_names(person.name for person in wait.deputies)} (for {names})"
        if wait.act == Act.MEND:
            rows.append(("To add people", "an administrator"))
        elif wait.act == Act.RESUBMIT:
            rows.append(("To submit it again", names or "an architect"))
        elif wait.role:
            label = f"Then {lower_first(wait.role.label)}" if wait.is_held else wait.role.label
            rows.append((label, names or "nobody can sign"))
        else:
            rows.append((f"To {wait.act} a comment", names or "nobody can"))
    return list(dict.fromkeys(rows))
