"""Proposes the draft that each document of a batch belongs to, such as its row of a sheet."""

import posixpath
import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace

from registry.access import permissions
from registry.design.phrases import join_words, keep_first
from registry.importing.document_batches import ROLES, Outline
from registry.models import Integration, Person, Revision, System
from registry.support.names import derive_slug

MAX_NAMED = 5
_WORD = re.compile(r"[^\W_]+")
_OBSTACLES: dict[str, str] = {Revision.State.DRAFT: "", Revision.State.IN_REVIEW: "is in review"}


@dataclass(frozen=True, slots=True, kw_only=True)
class Target:
    """An integration that the person may edit."""

    slug: str
    name: str
    row_id: str
    """Its ID in a sheet. Drafts of earlier releases only have it as their slug."""
    sides: Mapping[str, Collection[str]]
    """The systems that may have each role."""
    obstacle: str
    """Why it takes no document now."""

    @property
    def label(self) -> str:
        return self.name if self.row_id in self.name else f"{self.row_id} {self.name}"

    def fits(self, systems: Mapping[str, str]) -> bool:
        return all(slug in self.sides[role] for role, slug in systems.items())


@dataclass(frozen=True, slots=True)
class Proposal:
    """Without candidates, the document becomes a new integration."""

    candidates: Sequence[Target]
    reason: str
    is_question: bool = False


def load_targets(*, by: Person) -> list[Target]:
    editable = permissions.select_editable_integrations(by).exclude(state=Integration.State.RETIRED)
    parties = defaultdict(list)
    columns = ("slug", "current__indexed_parties__role", "current__indexed_parties__system_slug")
    for slug, role, system in editable.values_list(*columns):
        parties[slug].append((role, system))
    targets = []
    for slug, name, sheet_id, state in editable.values_list("slug", "name", "sheet_id", "current__state"):
        sides = {side: {system for role, system in parties[slug] if role in (side, "")} for side in ROLES}
        row_id = sheet_id or ("" if slug == derive_slug(name) else slug)
        obstacle = _OBSTACLES.get(state, "is signed")
        targets.append(Target(slug=slug, name=name, row_id=row_id, sides=sides, obstacle=obstacle))
    return targets


def propose_targets(
    pages: Mapping[str, tuple[Outline, Mapping[str, str]]], targets: Sequence[Target]
) -> dict[str, Proposal]:
    """Return a proposal by path. Each of the `pages` has the names of its systems, by role."""
    index = _NameIndex(targets)
    slugs = {name.casefold(): slug for slug, name in System.objects.values_list("slug", "name")}
    proposals = {}
    paths_by_target = defaultdict(list)
    for path, (outline, names) in pages.items():
        systems = {role: slugs.get(names[role].casefold()) or derive_slug(names[role]) for role in ROLES if names[role]}
        proposal = proposals[path] = _propose(path, outline, systems, targets, index)
        if proposal.candidates and not proposal.is_question:
            paths_by_target[proposal.candidates[0].slug].append(path)
    for paths in paths_by_target.values():
        for path in paths if len(paths) > 1 else ():
            others = _name_first([other for other in paths if other != path])
            reason = f"{proposals[path].reason}, but it is also the match of {others}"
            proposals[path] = Proposal(proposals[path].candidates, reason, is_question=True)
    return proposals


def _propose(
    path: str, outline: Outline, systems: Mapping[str, str], targets: Sequence[Target], index: _NameIndex
) -> Proposal:
    """Only an ID or the two systems make a sure match. A name or an ID elsewhere may be a passing mention."""
    titles = {"title": outline.name, "file name": posixpath.splitext(posixpath.basename(path))[0]}
    for place, title in (titles | {"front matter": outline.stated_ids}).items():
        if named := index.find(title, ids_only=True):
            return _judge(named, f"its {place} names {{}}")
    has_pair = len(set(systems.values())) == len(ROLES)
    if has_pair and (paired := [target for target in targets if target.fits(systems)]):
        return _judge(paired, "only {} has these two systems" if len(paired) == 1 else "{} have these two systems")
    mentions = {place: index.find(title) for place, title in titles.items()}
    mentions["text"] = index.find(outline.text, is_prose=True)
    for place, named in mentions.items():
        if fitting := [target for target in named if target.fits(systems)]:
            return replace(_judge(fitting, f"its {place} mentions {{}}"), is_question=True)
    if named := mentions["title"] or mentions["file name"]:
        return Proposal(named, f"it names {_name_targets(named)}, but other systems", is_question=True)
    return Proposal((), "no draft of yours has these two systems" if has_pair else "it names no draft of yours")


def _judge(candidates: Sequence[Target], reason: str) -> Proposal:
    """Propose the candidates, as a question unless there is just one and it is a draft. `{}` becomes their names."""
    reason = reason.format(_name_targets(candidates))
    closed = [f"{target.row_id or target.name} {target.obstacle}" for target in candidates if target.obstacle]
    if closed:
        reason += f". {_name_first(closed)}, and only a draft takes a document"
    return Proposal(candidates, reason, is_question=len(candidates) > 1 or bool(closed))


def _name_targets(targets: Iterable[Target]) -> str:
    return _name_first(sorted(target.row_id or f"“{target.name}”" for target in targets))


def _name_first(names: Sequence[str]) -> str:
    return join_words(keep_first(names, MAX_NAMED))


class _NameIndex:
    """Finds IDs, slugs and names in a text, as whole words."""

    def __init__(self, targets: Iterable[Target]) -> None:
        self.targets_by_term: dict[str, dict[str, Target]] = defaultdict(dict)
        self.ids = set()
        for target in targets:
            self.ids.add(_normalize(target.row_id))
            for term in map(_normalize, (target.row_id, target.slug, target.name)):
                # A bare number may be that of a chapter.
                if any(map(str.isalpha, term)):
                    self.targets_by_term[term][target.slug] = target
        self.words_by_term = {term: set(_WORD.findall(term)) for term in self.targets_by_term}

    def find(self, text: str, *, ids_only: bool = False, is_prose: bool = False) -> list[Target]:
        """Return the targets that the text names. In prose, a term that is a single word doesn't count."""
        text = _normalize(text)
        words = set(_WORD.findall(text))
        terms = [term for term, own_words in self.words_by_term.items() if own_words <= words]
        named: dict[str, Target] = {}
        # The longest come first and are taken out, so "Shop to CRM archive" doesn't also name "Shop to CRM".
        for term in sorted(terms, key=len, reverse=True):
            if (ids_only and term not in self.ids) or (is_prose and term.isalpha()):
                continue
            text, count = re.subn(rf"(?<![^\W_]){re.escape(term)}(?![^\W_]|\.\d)", "|", text)
            if count:
                named |= self.targets_by_term[term]
        return list(named.values())


def _normalize(text: str) -> str:
    return " ".join(text.casefold().split())
