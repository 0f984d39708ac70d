"""Comments on a revision: its threads as shown on the review page, and the form for new comments."""

from collections import defaultdict
from collections.abc import Container, Iterable, Sequence
from dataclasses import dataclass
from typing import Any, TypeVar

from django.db.models import Prefetch

from console import fields
from registry.access import permissions
from registry.design.diff import Change
from registry.design.record import SECTIONS, DesignRecord, documents, labels, pointers
from registry.models import Comment, PendingComment, Person, Revision, Thread, Visit
from registry.services.review import threads as services
from registry.support.errors import DomainError

MAX_THREADS = 200
MAX_SUBJECTS = 300


@dataclass(frozen=True, slots=True)
class CommentDisplay:
    """A comment, with its proposed value next to the current one."""

    comment: Comment
    current_value: Any
    is_new: bool


@dataclass(frozen=True, slots=True)
class ThreadDisplay:
    """A thread as it is shown to one user."""

    thread: Thread
    label: str
    comments: tuple[CommentDisplay, ...]
    may_resolve: bool
    problem: str = ""
    text: str = ""

    @property
    def is_new(self) -> bool:
        """Whether the thread has comments since this user's last visit."""
        return any(comment.is_new for comment in self.comments)


@dataclass(frozen=True, slots=True)
class PendingDisplay:
    """A comment that its author has not sent yet."""

    comment: PendingComment
    label: str


Talk = TypeVar("Talk", ThreadDisplay, PendingDisplay)


@dataclass(frozen=True, slots=True)
class ThreadSubject:
    """A possible subject of a thread: a section, or a field that changed."""

    path: str
    label: str


def list_threads(
    revision: Revision, record: DesignRecord, *, by: Person, since: Visit | None = None, only_open: bool = False
) -> list[ThreadDisplay]:
    """Return the threads of a revision, open ones first, then by age with the oldest first."""
    comments = Prefetch("comments", Comment.objects.select_related("by", "decided_by"))
    queryset = Thread.objects.filter(revision=revision).select_related("opened_by", "resolved_by")
    if only_open:
        queryset = queryset.filter(resolved_at=None)
    threads = list(queryset.prefetch_related(comments).order_by("opened_at", "id")[:MAX_THREADS])
    may_resolve_all = bool(threads) and _may_resolve_all(revision, by)
    displays = [
        ThreadDisplay(
            thread,
            format_path(thread.path),
            tuple(
                CommentDisplay(
                    comment, _get_value(record, thread.path) if comment.proposes else None, _is_new(comment, by, since)
                )
                for comment in thread.comments.all()
            ),
            thread.opened_by_id == by.pk or may_resolve_all,
        )
        for thread in threads
    ]
    return sorted(displays, key=lambda display: display.thread.is_resolved)


def list_pending(revision: Revision, *, by: Person) -> list[PendingDisplay]:
    """Return this user's unsent comments in order."""
    pending = PendingComment.objects.filter(person=by, revision=revision)
    return [PendingDisplay(comment, format_path(comment.path)) for comment in pending]


def group_by_path(displays: Iterable[Talk], visible_paths: Container[str]) -> tuple[dict[str, list[Talk]], list[Talk]]:
    """Return the comments for each of the places on the page, and the remaining comments."""
    by_path: defaultdict[str, list[Talk]] = defaultdict(list)
    rest: list[Talk] = []
    for display in displays:
        path = display.thread.path if isinstance(display, ThreadDisplay) else display.comment.path
        (by_path[path] if path in visible_paths else rest).append(display)
    return dict(by_path), rest


def format_path(path: str) -> str:
    """Convert a pointer to a label: “Contracts › payments-api › Policy › Retry › Max retries”."""
    if not path:
        return "The whole record"
    try:
        steps = pointers.split(path)
    except ValueError:
        return path
    return " › ".join(step[1:-1] if step.startswith("[") else labels.format_field(step) for step in steps)


def list_subjects(changes: Sequence[Change], extra_path: str) -> list[ThreadSubject]:
    """Return the possible subjects of a new thread: the whole record, each section, and each changed field."""
    paths: Iterable[str] = ["", *SECTIONS, *(change.path for change in changes[:MAX_SUBJECTS]), extra_path]
    return [ThreadSubject(path, format_path(path)) for path in dict.fromkeys(paths)]


def parse_proposal(record: DesignRecord, path: str, typed: str) -> Any:
    """Convert a typed proposal to plain data, or return MISSING if the path does not take a single value."""
    section = path.split(".")[0].split("[")[0]
    if section not in SECTIONS:
        return services.MISSING
    control = fields.find_control(section, getattr(record, section), path)
    return services.MISSING if control is None else fields.parse_control(control[0], typed)


def describe_error(error: DomainError) -> str:
    problems = getattr(error, "problems", ())
    sentences = [f"The {problem.path or 'comment'} {problem.message}. {problem.fix}" for problem in problems]
    return " ".join(sentences) or f"{error.message} {error.fix}"


def _get_value(record: DesignRecord, path: str) -> Any:
    try:
        return documents.dump(pointers.resolve(record, path))
    except (KeyError, ValueError):
        return None


def _is_new(comment: Comment, by: Person, since: Visit | None) -> bool:
    return since is not None and comment.by_id != by.pk and comment.at > since.at


def _may_resolve_all(revision: Revision, by: Person) -> bool:
    contributions = permissions.select_contributions_since_approval(revision.integration).filter(person=by)
    return permissions.may_release(by) and not contributions.exists()
