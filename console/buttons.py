"""Leads a form to the view of its button, where several actions share one address. No view makes that choice itself.

An action has an address of its own, unless it can answer with its page: the page's links, its other forms and a
reload need the page's address.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from http import HTTPStatus

from django.http import HttpResponseBase, QueryDict

from console.authoring import labels, yaml_editor
from console.dead_letters import (
    brokers,
    conventions,
    first_look,
    letter,
    letter_actions,
    queue_actions,
    queue_page,
    redrive_actions,
    redrives,
    retry_dialog,
)
from console.error_pages import render_error
from console.importing import imports, many_documents, sheets
from console.releases import overrides, releases, rollouts
from console.requests import PageRequest, View
from console.review import quick_change, review, submit, threads
from console.set_up import invitation

ANY_OTHER = ""


@dataclass(frozen=True, eq=False)
class Buttons:
    """A view that passes a POST request to the first of `actions` that matches, and any other request to `page`."""

    page: View
    actions: Mapping[str, View]
    """What each button does, keyed by its name or by `name=value`."""

    def __call__(self, request: PageRequest, **arguments: object) -> HttpResponseBase:
        if request.method != "POST":
            return self.page(request, **arguments)
        for button, action in self.actions.items():
            if _is_pressed(button, request.POST):
                return action(request, **arguments)
        response = self.page(request, **arguments)
        if response.status_code == HTTPStatus.METHOD_NOT_ALLOWED:
            # The page has no action of its own, so the form lacks its button.
            return render_error(request, HTTPStatus.BAD_REQUEST)
        return response


def _is_pressed(button: str, posted: QueryDict) -> bool:
    name, _, value = button.partition("=")
    if value:
        return posted.get(name) == value
    return button == ANY_OTHER or name in posted


INVITATION = Buttons(
    invitation.accept, {"sso": invitation.accept_with_single_sign_on, "repeated": invitation.set_password}
)
IMPORT_NEW = Buttons(imports.new, {"create": imports.create})
IMPORT_DOCUMENTS = Buttons(
    many_documents.preview, {"create": many_documents.create, "descriptions": many_documents.import_descriptions}
)
IMPORT_INTO_DRAFT = Buttons(imports.into_draft, {"create": imports.save_into_draft})
SHEET_PREVIEW = Buttons(
    sheets.preview,
    {"refresh": sheets.preview, "take_all": sheets.preview, ANY_OTHER: sheets.confirm},
)
LABELS = Buttons(
    labels.label,
    {
        "act=tag": labels.tag,
        "act=untag": labels.untag,
        "act=owner": labels.set_owner,
        "act=running": labels.mark_running,
    },
)
YAML = Buttons(yaml_editor.edit_yaml, {"clash": yaml_editor.resolve_conflict, "check": yaml_editor.check})
SUBMIT = Buttons(submit.submit, {"later": submit.submit_unsigned})
REVIEW = Buttons(
    review.review,
    {
        "act=request-changes": review.request_changes,
        "act=withdraw": review.withdraw,
        "act=restart": review.restart,
        "act=ask-everyone": review.ask_everyone,
    },
)
NEW_THREAD = Buttons(threads.begin, {"later": threads.begin_later})
THREAD = Buttons(threads.reply, {"resolve": threads.resolve, "later": threads.reply_later})
RELEASE = Buttons(
    releases.release,
    {"when=gradually": releases.start_rollout, "when=later": releases.schedule, ANY_OTHER: releases.release_now},
)
ROLLOUT = Buttons(rollouts.rollout, {"act=complete": rollouts.complete, ANY_OTHER: rollouts.roll_back})
QUICK_CHANGE = Buttons(quick_change.change, {"preview": quick_change.preview_change, "add": quick_change.add_to_draft})
NEW_OVERRIDE = Buttons(overrides.begin, {"preview": overrides.preview})
OVERRIDE = Buttons(overrides.override, {"act=end": overrides.end, ANY_OTHER: overrides.review})
BROKER = Buttons(brokers.edit, {"act=try": brokers.check_connection})
QUEUES = Buttons(first_look.pick_queue, {"act=take_over": first_look.pick_and_take_over})
CONVENTIONS = Buttons(conventions.edit, {"suggest": conventions.suggest, "preview": conventions.show_preview})
QUEUE = Buttons(
    queue_page.queue,
    {
        "act=redrive": queue_actions.retry_selected,
        "act=discard": queue_actions.discard_selected,
        "act=download": queue_actions.download_selected,
        **{f"act={name}": queue_actions.build_change_view(name) for name in queue_actions.ACTIONS},
    },
)
LETTER = Buttons(
    letter.letter,
    {
        "act=reveal": letter_actions.reveal,
        "act=download": letter_actions.download,
        "act=note": letter_actions.add_note,
        "act=arrived": letter_actions.mark_delivered,
        "act=lost": letter_actions.mark_not_delivered,
        "act=accept_duplicate": letter_actions.accept_duplicate,
        "act=restore_first": letter_actions.restore_first,
        "act=retry": letter_actions.reopen_and_retry,
        **{f"act={name}": letter_actions.build_change_view(name) for name in queue_actions.ACTIONS},
    },
)
RETRY = Buttons(retry_dialog.retry, {"act=send": retry_dialog.send, "repair": retry_dialog.repair_field})
REDRIVE = Buttons(
    redrives.redrive,
    {
        "act=start": redrive_actions.start,
        "act=approve": redrive_actions.approve,
        "act=pause": redrive_actions.pause,
        "act=resume": redrive_actions.resume,
        "act=send_rest": redrive_actions.send_rest,
        "act=skip_wait": redrive_actions.skip_wait,
        "act=cancel": redrive_actions.cancel,
        "act=change_rate": redrive_actions.change_rate,
        "act=arrived": redrive_actions.mark_delivered,
        "act=lost": redrive_actions.mark_not_delivered,
        "act=all_arrived": redrive_actions.mark_all_delivered,
        "act=all_lost": redrive_actions.mark_all_not_delivered,
        "act=all_done": redrive_actions.mark_unknown_done,
        "act=all_reopened": redrive_actions.reopen_unknown,
    },
)
