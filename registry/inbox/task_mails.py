"""What the notice of each kind of task says."""

from registry.design.phrases import format_count
from registry.inbox.action_rows import Task
from registry.models import ChangeSet, Comment, Integration, Person, RedriveJob, Review
from registry.notifications import briefings, kinds, redrive_notices, review_notices
from registry.notifications.notices import notify
from registry.notifications.task_kinds import TaskKind
from registry.review import grouping
from registry.support.page_paths import build_path, find_integration_slug

MAX_NOTICES = 20
WORDING = {
    TaskKind.OUTAGE: (
        "{title} in {detail}",
        "{title}. {text}",
        "You are on call. Open the page to see what you can do.",
    ),
    TaskKind.DEAD_LETTERS: (
        "{title} in {detail}",
        "Messages have failed, and need a decision. {text}.",
        "Open the page to see why they failed. People on call can send them again.",
    ),
    TaskKind.SET_DESTINATION: (
        "{title} in {detail}",
        "This queue holds your team's failed messages. They can't be sent again until you say where they should go.",
        "Open the page, and add the queue or topic that should get them.",
    ),
    TaskKind.SUBMIT_CHANGE_SET: ("To submit: {title}", "{text}", "Open the page, check the changes, and submit them."),
    TaskKind.DECIDE_REDRIVE: (
        "To decide: {title}",
        "A redrive, which sends failed messages again, waits for your decision.\n\n{text}",
        "Open the page to continue or cancel it.",
    ),
    TaskKind.REVIEW_OVERRIDE: (
        "To review: {title} in {detail}",
        "Live settings were changed temporarily without approval. That override has ended.\n\nReason from {text}",
        "Open the page, check what was changed, and record your review.",
    ),
    TaskKind.RETIRE: (
        "To approve: {title}",
        "This integration can only be retired if an approver agrees.\n\nReason from {text}",
        "Open the page to approve or decline the request.",
    ),
    TaskKind.CONFIRM: (
        "To check: {title}",
        "Is the design of {title} still correct?",
        "Open the page to confirm it, or to start a draft.",
    ),
    TaskKind.PROMOTE: (
        "To release: {title} {detail}",
        "This change is approved. {text}",
        "Open the page, check what would change, and decide whether to release it.",
    ),
    TaskKind.STUCK_REVIEW: ("Can't finish: {title} {detail}", "{text}", "Open the page to see how to fix that."),
    TaskKind.RETURNED_PARTY: ("To correct: {title}", "{text}", "Open the page, and edit the parties."),
    TaskKind.REORGANISE: (
        "To approve: {title}",
        "This change needs a second person, because {text}",
        "Open the page to approve or decline the request.",
    ),
    TaskKind.READ: (
        "To read: {title} {detail}",
        "{text} You don't have to sign it.",
        "Open the page, and answer with comments or “Looks good”.",
    ),
    TaskKind.REVISE: (
        "Changes requested: {title} {detail}",
        "A reviewer has asked for changes to your draft.",
        review_notices.HOW_TO_REVISE,
    ),
    TaskKind.REPLY: (
        "To answer: a comment on {title}",
        "A comment waits for your answer.",
        "Open the page to reply, or to resolve it.",
    ),
}
"""The subject, what has happened, and what to do. The names in braces are fields of the task."""


def send(person: Person, tasks: list[Task]) -> None:
    for task in tasks[:MAX_NOTICES]:
        if task.kind == TaskKind.SIGN:
            review_notices.ask_for_signatures(person, Review.objects.filter(pk=task.subject_id))
        elif task.kind == TaskKind.SIGN_CHANGE_SET:
            grouping.ask_for_signatures(ChangeSet.objects.get(pk=task.subject_id), person)
        elif task.kind == TaskKind.APPROVE_REDRIVE:
            redrive_notices.ask_for_approval(RedriveJob.objects.get(pk=task.subject_id), [person])
        else:
            _send_worded(person, task)
    if len(tasks) > MAX_NOTICES:
        title = f"{format_count(len(tasks) - MAX_NOTICES, 'more task')} in your inbox"
        notify([person], kinds.MORE_TASKS, title, "Open your inbox to see all your tasks.", build_path("home"))


def _send_worded(person: Person, task: Task) -> None:
    fields = {"title": task.title, "detail": task.detail, "text": task.text}
    title, situation, instruction = (template.format_map(fields) for template in WORDING[task.kind])
    slug = task.integration_slug or find_integration_slug(task.url) or ""
    integration = Integration.objects.filter(slug=slug).first()
    comments = ""
    if task.kind == TaskKind.REPLY:
        comments = briefings.describe_comment(Comment.objects.with_changes().get(pk=task.subject_id))
    elif task.kind == TaskKind.REVISE and integration and integration.current_id:
        comments = briefings.describe_open_points(integration.current_id)
    text = briefings.join_paragraphs(situation, comments, briefings.describe_integration(integration), instruction)
    notify([person], kinds.BY_NAME[kinds.name_task(task.kind)], title.strip(), text, task.url)
