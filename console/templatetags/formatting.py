"""Template tags and filters that format states, times, durations and code."""

import functools
import re
from collections.abc import Mapping
from datetime import datetime, timedelta
from typing import Any
from urllib.parse import urlencode

from django import template
from django.urls import reverse
from django.utils import timezone
from django.utils.html import format_html, format_html_join, urlize
from django.utils.safestring import SafeString
from django.utils.text import Truncator

from console.comparisons import verdicts
from console.dead_letters import redrive_progress, statuses
from console.integration import conditions
from console.requests import PageRequest
from registry.audit import event_names
from registry.design.compatibility import Effect
from registry.design.record import base, labels, pointers
from registry.design.record.field_names import name_field, rename_labels, spell_label
from registry.document import icons
from registry.document.templatetags.basics import NOT_STATED, or_not_stated
from registry.document.text import visible_text
from registry.models import DeadLetter, DeadLetterGroup, Integration
from registry.models.dead_letters.letters import strip_package
from registry.models.topics import Declaration
from registry.monitoring.promises.promise import Promise
from registry.review.real_calls import describe_worst
from registry.support.ages import MINUTE, format_age

register = template.Library()


register.filter(name_field)
register.filter(rename_labels)
register.filter(spell_label)
register.filter("anchor", pointers.get_section)
register.filter("invisible_characters", visible_text.describe_invisible)
register.filter("section_title", labels.format_field)
register.filter("redrive_title", redrive_progress.build_title)
register.filter("own_differences", redrive_progress.list_own_differences)
register.filter("worst_effect", describe_worst)
register.filter("shares", redrive_progress.draw_bar)

# State: (color, shape)
_STATES = {
    "draft": ("", "dashed"),
    "in_review": ("is-note", "half"),
    "approved": ("is-good", "done"),
    "superseded": ("is-out", "past"),
    "proposed": ("", "outline"),
    "unsigned": ("is-note", "outline"),
    "active": ("is-quiet", "full"),
    "deprecated": ("is-note", "past"),
    "retired": ("is-out", "cross"),
    "open": ("is-note", "half"),
    "changes_requested": ("is-warn", "edit"),
    "withdrawn": ("is-out", "cross"),
    "signed": ("is-good", "done"),
    "waiting": ("", "dashed"),
    "voided": ("is-bad", "cross"),
    "valid": ("is-good", "full"),
    "expired": ("is-out", "past"),
    "revoked": ("is-out", "cross"),
    "on": ("is-good", "done"),
    "behind": ("is-note", "half"),
    "late": ("is-warn", "warning"),
    "refused": ("is-bad", "error"),
    "differs": ("is-bad", "error"),
    "silent": ("is-out", "past"),
    "unknown": ("", "dashed"),
    "closed": ("is-good", "full"),
    "breaker_open": ("is-bad", "outline"),
    "half_open": ("is-warn", "half"),
    "forced_open": ("is-bad", "lock"),
    "forced_closed": ("is-warn", "lock"),
    "selecting": ("is-note", "half"),
    "awaiting_approval": ("is-warn", "edit"),
    "canary": ("is-note", "half"),
    "running": ("is-note", "full"),
    "paused": ("is-warn", "lock"),
    "finished": ("is-good", "done"),
    "cancelled": ("is-out", "cross"),
    "retrying": ("is-warn", "dashed"),
    "earlier_failure": ("is-out", "down"),
    "duplicate": ("is-warn", "warning"),
    "set_aside": ("is-out", "past"),
    "done": ("is-good", "done"),
    "discarded": ("is-out", "cross"),
    "sending": ("is-note", "half"),
    "sent": ("is-good", "done"),
    "uncertain": ("is-warn", "warning"),
    "skipped": ("is-out", "past"),
    "passed": ("is-good", "done"),
    "failed": ("is-bad", "error"),
    "not_checked": ("", "dashed"),
    "holds": ("is-good", "done"),
    "fails": ("is-bad", "cross"),
    "not_set_up": ("", "outline"),
    "not_known": ("", "dashed"),
    "loaded": ("is-good", "done"),
    "outdated": ("is-warn", "warning"),
    "not loaded": ("is-bad", "error"),
    "not delivered": ("is-bad", "error"),
    "no input": ("", "outline"),
    "not known": ("", "dashed"),
}
_STATE_WORDS = {**dict(Integration.State.choices), **statuses.LABELS, "holds": "Met", "fails": "Not met"}
_UNITS = ((86_400, "day"), (3_600, "hour"), (60, "minute"), (1, "second"))


@register.simple_tag
@functools.lru_cache(typed=True)
def state_badge(state: str, word: str = "") -> SafeString:
    """Show a state with a shape, a word and a color."""
    color, shape = _STATES.get(state, ("", "outline"))
    return format_html(
        '<span class="badge {}">{}{}</span>',
        color,
        icons.render_icon(shape),
        word or _STATE_WORDS.get(state) or state.replace("_", " ").capitalize(),
    )


@register.simple_tag
def letter_badge(letter: DeadLetter) -> SafeString:
    status, note = statuses.describe(letter)
    return (
        format_html('{} <span class="small soft">{}</span>', state_badge(status), note) if note else state_badge(status)
    )


@register.filter
def cause_title(group: DeadLetterGroup, may_read: bool) -> str:
    return group.title if may_read else group.public_title


@register.filter
def error_title(letter: DeadLetter) -> str:
    return strip_package(letter.error_class) or letter.known_reason or letter.title


@register.filter
def tooltip(text: str) -> str:
    """Prepare external text for a `title`, which can't have badges for invisible characters."""
    return visible_text.replace_with_code_points(Truncator(text).chars(200))


@register.simple_tag
def flag(icon: str, word: str, detail: str = "") -> SafeString:
    """Show an icon in a row that has no room for its words. Screen readers and a tooltip have them."""
    words = f"{word}: {tooltip(detail)}" if detail else word
    return format_html(
        '<span class="flag is-{}" title="{}">{}<span class="visually-hidden">{}.</span></span>',
        icon,
        words,
        icons.render_icon(icon),
        words,
    )


@register.simple_tag
def instance_badge(state: str, count: int) -> SafeString:
    """Show how many instances are in a state."""
    word = "with other content" if state == "differs" else state
    return state_badge(state, f"{count:,} {word}")


@register.simple_tag
@functools.lru_cache(typed=True)
def level(value: str | None) -> SafeString:
    """Show a criticality or severity as bars and a word."""
    if not value:
        return not_stated()
    return format_html('<span class="level is-{}">{}{}</span>', value, icons.draw_bars(value), value.capitalize())


@register.simple_tag
def not_stated() -> SafeString:
    """Return the placeholder for a missing value."""
    return NOT_STATED


@register.filter
def separator(forloop: Mapping[str, int], conjunction: str = "and") -> str:
    """Return what follows this item of a loop in "A, B and C"."""
    return {0: "", 1: f" {conjunction} "}.get(forloop["revcounter0"], ", ")


@register.filter
def event_label(kind: str) -> str:
    """Return the description of an event in the audit log."""
    return event_names.LABELS.get(kind, kind)


@register.filter
def contact(address: str) -> SafeString:
    """Link the e-mail addresses and URLs of a contact, and keep each of its parts on one line."""
    parts = [(SafeString(urlize(part, nofollow=True, autoescape=True)),) for part in re.split("(?<=,) ", address)]
    return format_html_join(" ", '<span class="contact">{}</span>', parts)


@register.filter
def initials(name: str) -> str:
    """Return one or two initials of a name."""
    words = name.split() or ["?"]
    return (words[0][:1] + (words[-1][:1] if len(words) > 1 else "")).upper()


@register.filter
def duration(value: str | None, answer: str = "") -> str | SafeString:
    """Show an ISO 8601 duration in words, with the original as a tooltip, and an answer in place of another."""
    if not value:
        return answer or not_stated()
    return format_html('<abbr title="{}">{}</abbr>{}', value, base.format_duration(value), answer and f"; {answer}")


@register.filter
def ago(at: datetime | None) -> str | SafeString:
    """Show how long ago or how far ahead a time is, with the exact time as a tooltip."""
    if at is None:
        return "never"
    exact = at.astimezone(timezone.get_default_timezone())
    return _render_time(exact, _format_relative(timezone.now() - at, exact))


@register.filter
def exact_time(at: datetime) -> SafeString:
    """Show a time to the second, for comparison with logs."""
    exact = at.astimezone(timezone.get_default_timezone())
    return format_html(
        '<time datetime="{}">{}</time>',
        exact.isoformat(timespec="milliseconds"),
        exact.strftime("%d %b %Y, %H:%M:%S %Z"),
    )


@register.filter
def age(since: datetime | None, until: datetime | None = None) -> str | SafeString:
    """Show how long something has lasted, with its exact start as a tooltip."""
    if since is None:
        return ""
    exact = since.astimezone(timezone.get_default_timezone())
    return _render_time(exact, format_age((until or timezone.now()) - since))


@register.filter
def parse_time(text: str) -> datetime | None:
    """Parse a time that is stored as text."""
    return datetime.fromisoformat(text) if text else None


@register.filter
def seconds_in_words(seconds: int | None) -> str:
    """Return a number of seconds in its two largest units, such as "1 hour 25 minutes"."""
    remaining = seconds or 0
    parts = list[str]()
    for size, unit in [pair for pair in _UNITS if max(remaining, 1) >= pair[0]][:2]:
        count, remaining = divmod(remaining, size)
        if count or not parts:
            parts.append(f"{count}\N{NO-BREAK SPACE}{unit}{'' if count == 1 else 's'}")
    return " ".join(parts)


@register.filter
def day(at: datetime | None) -> str | SafeString:
    """Show a date, with the exact time as a tooltip."""
    if at is None:
        return ""
    exact = at.astimezone(timezone.get_default_timezone())
    return _render_time(exact, exact.strftime("%d %b %Y").lstrip("0"))


def _render_time(exact: datetime, label: str) -> SafeString:
    """Nothing here comes from users, so nothing is escaped."""
    stamp = exact.isoformat(timespec="seconds")
    return SafeString(f'<time datetime="{stamp}" title="{exact:%d %b %Y, %H:%M:%S %Z}">{label}</time>')


def _format_relative(age: timedelta, at: datetime) -> str:
    is_future = age < timedelta(0)
    if abs(age) < MINUTE:
        return "in a moment" if is_future else "just now"
    if abs(age) > timedelta(days=60):
        return at.strftime("%d %b %Y").lstrip("0")
    return f"in {format_age(-age)}" if is_future else f"{format_age(age)} ago"


@register.filter
def toggle_order(order: str, column: str) -> str:
    """Return the order that a click on the header of `column` selects. A second click reverses the order."""
    return f"-{column}" if order == column else column


@register.filter
def severity_name(value: str) -> str:
    """Return what an author has to do about a finding of this severity."""
    return {"error": "Must fix", "warning": "Must fix or justify", "hint": "Could add"}[value]


@register.filter
def promise_mark(promise: Promise) -> str:
    return conditions.MARKS[promise.state]


@register.simple_tag
def severity(value: str) -> SafeString:
    """Show the severity of a finding with a shape, a word and a color."""
    color = {"error": "is-bad", "warning": "is-warn"}.get(value, "is-note")
    return format_html('<span class="badge {}">{}{}</span>', color, icons.render_icon(value), severity_name(value))


@register.simple_tag
def verdict(value: str) -> SafeString:
    """Show whether something gets better or worse, with a shape, a word and a color."""
    color, shape = {"better": ("is-good", "done"), "worse": ("is-warn", "triangle")}.get(value, ("is-even", "outline"))
    return format_html('<span class="badge {}">{}{}</span>', color, icons.render_icon(shape), value)


@register.simple_tag
def differs(declaration: Declaration, field: str, value: Any, *, topic: str = "") -> SafeString:
    """Show what one record says about a topic, marked if other records say something else."""
    text: Any = declaration.answers.get(field) or or_not_stated(value)
    if topic:
        text = format_html('<a href="{}">{}</a>', reverse("topic", args=[topic]), topic)
    if field not in declaration.differing:
        return format_html("{}", text)
    return format_html(
        '<mark class="differs">{}{}<span class="visually-hidden"> differs</span></mark>',
        icons.render_icon("warning"),
        text,
    )


@register.filter
def release_actor(release: Any) -> str:
    """Show who made a release from `with_actor`."""
    return "the registry" if release.is_automatic else str(release.released_by.name)


@register.simple_tag
def list_effects(effects: list[Effect] | str, name: str = "") -> verdicts.EffectList:
    """Group the changes with one verdict, or all of them. On a page without a verdict, `effects` is empty text."""
    return verdicts.build_list(
        effect for effect in effects if isinstance(effect, Effect) and name in ("", effect.verdict)
    )


@register.simple_tag
def build_mark_query(request: PageRequest, keyword: str) -> str:
    """Return the query of the link that marks a keyword and leads back to the page in the browser."""
    return urlencode({"keyword": keyword, "next": request.htmx.current_url_abs_path or request.get_full_path()})


@register.filter
def state_word(state: str) -> str:
    """Name an integration's state inside a sentence."""
    return str(_STATE_WORDS.get(state, state)).lower()
