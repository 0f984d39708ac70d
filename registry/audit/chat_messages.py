"""Audit events as messages for Slack and Microsoft Teams, each with a link to the page on which to act."""

import re
from dataclasses import dataclass
from html import escape
from typing import Any

from django.conf import settings
from django.utils.text import Truncator

from registry.audit import event_names
from registry.models import Event, Integration
from registry.support.page_paths import build_checks_path, build_path

MAX_NOTE_LENGTH = 400
DISRUPTIONS = (
    "contract.broken",
    "contract.recovered",
    "source.letters_arrived",
    "file.late",
    "consumer.stuck",
    "consumer.recovered",
)
PAGES = {
    **dict.fromkeys(("revision", "review", "thread"), ("review", "View review")),
    **dict.fromkeys(("release", "rollout", "override"), ("live", "View live settings")),
    **dict.fromkeys(("source", "letter", "redrive"), ("integration-dead-letters", "View dead letters")),
}
"""By the first word of an event's kind: the name of the page to link to, and the link's text."""
ACTIONS = {
    **dict.fromkeys(("revision.submitted", "review.reminded", "review.escalated"), "Review and sign"),
    **dict.fromkeys(("thread.opened", "thread.answered"), "Reply"),
    "review.changes_requested": "View requested changes",
    "integration.retirement_requested": "Approve or decline",
}


@dataclass(frozen=True, slots=True)
class Message:
    """Both formats use elements without markup, so that users' text can't add links or mention a channel."""

    title: str
    lines: tuple[str, ...]
    action: str
    url: str

    def to_slack(self) -> dict[str, Any]:
        """Return Block Kit. A link replaces the button, for which Slack would call the app."""
        elements = [
            {"type": "text", "text": f"{self.title}\n", "style": {"bold": True}},
            *({"type": "text", "text": f"{line}\n"} for line in self.lines),
            {"type": "link", "url": self.url, "text": self.action},
        ]
        return {
            "text": escape(self.title, quote=False),
            "blocks": [{"type": "rich_text", "elements": [{"type": "rich_text_section", "elements": elements}]}],
            "unfurl_links": False,
        }

    def to_teams(self) -> dict[str, Any]:
        """Return an Adaptive Card, as a workflow with a webhook trigger expects it."""
        runs = [{"text": self.title, "weight": "bolder"}, *({"text": line} for line in self.lines)]
        card = {
            "type": "AdaptiveCard",
            "version": "1.4",
            "body": [{"type": "RichTextBlock", "inlines": [{"type": "TextRun", **run}]} for run in runs],
            "actions": [{"type": "Action.OpenUrl", "title": self.action, "url": self.url}],
        }
        return {
            "type": "message",
            "attachments": [{"contentType": "application/vnd.microsoft.card.adaptive", "content": card}],
        }


def asks_for_approval(event: Event) -> bool:
    return event.kind == "redrive.requested" and bool(event.details.get("needs_second"))


def build_message(event: Event, integration: Integration | None) -> Message:
    label = "Redrive needs approval" if asks_for_approval(event) else event_names.LABELS[event.kind]
    title = (f"{integration.name}: " if integration else "") + label
    # A subject looks like integration/SLUG/1.2.
    version_or_environment = event.subject.split("/")[2:3]
    lines = [" · ".join([f"By {event.actor_name}", *version_or_environment])]
    if event.kind.startswith("redrive.") and {"source", "topic"} <= event.details.keys():
        topics = ", ".join([event.details["topic"], *event.details.get("further_topics", ())])
        lines.append(f"From {event.details['source']} to {topics}")
        if summary := event.details.get("summary"):
            lines.append(summary)
    if event.kind in DISRUPTIONS and "summary" in event.details:
        lines.append(event.details["summary"])
    note = event.details.get("change_note") or event.details.get("reason") or event.details.get("note")
    # The `note` of this kind is a number.
    if note and event.kind != "letter.noted":
        lines.append(Truncator(note).chars(MAX_NOTE_LENGTH))
    action, path = _choose_link(event, integration)
    return Message(title, tuple(lines), action, settings.PUBLIC_URL.rstrip("/") + path)


def _choose_link(event: Event, integration: Integration | None) -> tuple[str, str]:
    if (match := re.search(r"/source/\d+/(redrive|letter)/(\d+)$", event.subject)) and not event.kind.endswith(
        ".deleted"
    ):
        return "View redrive" if match[1] == "redrive" else "View message", build_path(match[1], match[2])
    if event.kind in DISRUPTIONS and (match := re.search(r"/source/(\d+)$", event.subject)):
        return "View dead letters", build_path("source", match[1])
    if integration is None:
        return "Open the registry", "/"
    subject_kind = event.kind.partition(".")[0]
    if subject_kind in ("scenario", "check"):
        return "View monitoring", build_checks_path(integration.slug)
    page, action = PAGES.get(subject_kind, ("integration", "View integration"))
    return ACTIONS.get(event.kind, action), build_path(page, integration.slug)
