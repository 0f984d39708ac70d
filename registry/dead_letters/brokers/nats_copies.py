"""Finds the NATS streams that store a message too: those that source or mirror its stream, or get it republished."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from .hazards import Answer, Hazard
from .nats_limits import Limits
from .nats_subjects import overlaps

Config = Mapping[str, Any]


class Copy(NamedTuple):
    limits: Limits
    is_certain: bool
    """Whether the stream gets the message under the same subject. Otherwise it may get it, under any subject."""

    def weaken(self, hazard: Hazard) -> Hazard:
        """The registry can only guard a stream whose copy it can predict."""
        if self.is_certain or hazard.answer is Answer.NO:
            return hazard
        return Hazard(Answer.UNKNOWN, f"{self.limits.name} may get a copy. {hazard.reason}")


def list_copies(owner: Config, streams: Sequence[Config], subject: str) -> list[Copy]:
    """`owner` is the stream that has the subject, which may have wildcards. Copies of copies are included."""
    copies: dict[str, Copy] = {}
    origins = [(owner, not owner.get("subject_transform"))]
    while origins:
        origin, is_origin_certain = origins.pop()
        for stream in streams:
            for is_link_certain in _iter_links(origin, stream, subject if is_origin_certain else ">"):
                is_certain = is_origin_certain and is_link_certain and not stream.get("subject_transform")
                known_copy = copies.get(stream["name"])
                if stream["name"] != owner["name"] and (not known_copy or known_copy.is_certain > is_certain):
                    copies[stream["name"]] = Copy(Limits.parse(stream), is_certain)
                    origins.append((stream, is_certain))
    return list(copies.values())


def _iter_links(origin: Config, stream: Config, subject: str) -> Iterator[bool]:
    """Yield for each way from `origin` to `stream` whether it certainly passes the message on unchanged."""
    for source in filter(None, (stream.get("mirror"), *(stream.get("sources") or ()))):
        if source["name"] == origin["name"] and overlaps(source.get("filter_subject") or ">", subject):
            yield not (source.get("external") or source.get("subject_transforms"))
    republish = origin.get("republish")
    if republish and overlaps(republish.get("src") or ">", subject):
        target = _widen(republish["dest"])
        if any(overlaps(pattern, target) for pattern in stream.get("subjects") or ()):
            yield False


def _widen(template: str) -> str:
    """Return a pattern for all subjects that a transform can make. A function may yield several words."""
    words: list[str] = []
    for word in template.split("."):
        if "{{" in word or (word.startswith("$") and word[1:].isdigit()):
            return ".".join((*words, ">"))
        words.append(word)
    return template
