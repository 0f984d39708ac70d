"""Comments on a revision: its threads as shown on the review page, and the form for new comments."""

from collections import defaultdict
from collections.abc import Container, Iterable, Sequence
from dataclasses import dataclass
from typing import Any, TypeVar

from django.db.models import Prefetch

from console import fields
from registry import permissions
from registry.diff import Change
from registry.models import Comment, PendingComment, Person, Revision, Thread, Visit
from registry.record import SECTIONS, DesignRecord, documents, labels, pointers
from registry.services.review import threads as services

MAX_THREADS = 200
MAX_PLACES = 300


@dataclass(frozen=True, slots=True)
class Said:
    """A comment, with its proposed value next to the current one."""

    comment: Comment
    now: Any
    is_new: bool


@dataclass(frozen=True, slots=True)
class Shown:
    """A thread as it is shown to one user."""

    thread: Thread
    label: str
    comments: tuple[Said, ...]
    may_resolve: bool
    problem: str = ""
    text: str = ""

    @property
    def is_new(self) -> bool:
        """Whether the thread has comments since this user's last visit."""
        return any(each.is_new for each in self.comments)


@dataclass(frozen=True, slots=True)
class NotSent:
    """A comment that its author has not sent yet."""

    comment: PendingComment
    label: str


Talk = TypeVar("Talk", Shown, NotSent)


@dataclass(frozen=True, slots=True)
class Place:
    """A possible subject of a thread: a section, or a field that changed."""

    path: str
    label: str


def shown(revision: Revision, record: DesignRecord, *, by: Person, since: Visit | None) -> list[Shown]:
    """Return the threads of a revision, open ones first, then by age with the oldest first."""
    comments = Prefetch("comments", Comment.objects.select_related("by", "decided_by"))
    found = Thread.objects.filter(revision=revision).select_related("opened_by", "resolved_by")
    threads = list(found.prefetch_related(comments).order_by("opened_at", "id")[:MAX_THREADS])
    settles = bool(threads) and _settles(revision, by)
    made = [
        Shown(
            each,
            label_of(each.path),
            tuple(
                Said(comment, _value(record, each.path) if comment.proposes else None, _is_new(comment, by, since))
                for comment in each.comments.all()
            ),
            each.opened_by_id == by.pk or settles,
        )
        for each in threads
    ]
    return sorted(made, key=lambda each: each.thread.is_resolved)


def not_sent(revision: Revision, *, by: Person) -> list[NotSent]:
    """Return this user's unsent comments in order."""
    found = PendingComment.objects.filter(person=by, revision=revision)
    return [NotSent(each, label_of(each.path)) for each in found]


def by_place(said: Iterable[Talk], shown: Container[str]) -> tuple[dict[str, list[Talk]], list[Talk]]:
    """Return the comments for each of the places on the page, and the remaining comments."""
    beside: defaultdict[str, list[Talk]] = defaultdict(list)
    rest: list[Talk] = []
    for each in said:
        path = each.thread.path if isinstance(each, Shown) else each.comment.path
        (beside[path] if path in shown else rest).append(each)
    return dict(beside), rest


def label_of(path: str) -> str:
    """Convert a pointer to a label: “Contracts › payments-api › Policy › Retry › Max retries”."""
    if not path:
        return "The whole record"
    try:
        steps = pointers.split(path)
    except ValueError:
        return path
    return " › ".join(step[1:-1] if step.startswith("[") else labels.format_field(step) for step in steps)


def places(changes: Sequence[Change], also: str) -> list[Place]:
    """Return the possible subjects of a new thread: the whole record, each section, and each changed field."""
    paths: Iterable[str] = ["", *SECTIONS, *(each.path for each in changes[:MAX_PLACES]), also]
    return [Place(path, label_of(path)) for path in dict.fromkeys(paths)]


def proposal(record: DesignRecord, path: str, typed: str) -> Any:
    """Convert a typed proposal to plain data, or return MISSING if the path does not take a single value."""
    section = path.split(".")[0].split("[")[0]
    if section not in SECTIONS:
        return services.MISSING
    found = fields.control_at(section, getattr(record, section), path)
    return services.MISSING if found is None else fields.value_of(found[0], typed)


def _value(record: DesignRecord, path: str) -> Any:
    try:
        return documents.dump(pointers.resolve(record, path))
    except (KeyError, ValueError):
        return None


def _is_new(comment: Comment, by: Person, since: Visit | None) -> bool:
    return since is not None and comment.by_id != by.pk and comment.at > since.at


def _settles(revision: Revision, by: Person) -> bool:
    wrote = permissions.select_contributions_since_approval(revision.integration).filter(person=by)
    return permissions.may_release(by) and not wrote.exists()
