"""Design records with awkward text in every field that takes it, found by reflection."""

import json
from dataclasses import dataclass
from functools import cache
from typing import Any, get_origin

from pydantic import ValidationError

from registry.authoring import integrations, revisions
from registry.catalog import entries
from registry.design.record import DesignRecord, documents
from registry.design.record.base import MAX_SLUG_LENGTH
from registry.design.record.findings import Severity
from registry.models import Environment, Integration, Person, System, Team
from registry.review import reviews, submitting
from registry.support.errors import DomainError
from tests import record_fields

LIMITS = (600, 300, 100)
"""The lengths of prose, lines and slugs. Prose may be longer, but would only slow the pages."""


@dataclass
class TextSlot:
    """A text of a document, which may be absent."""

    part: type
    name: str
    holder: Any
    key: str | int

    def read(self):
        return self.holder[self.key] if isinstance(self.key, int) else self.holder.get(self.key)

    def write(self, text):
        self.holder[self.key] = text

    def accepts(self, text):
        return accepts(self.part, self.name, text)


@cache
def accepts(part, name, text):
    is_list = get_origin(part.model_fields[name].annotation) is tuple
    try:
        part.model_validate({name: [text] if is_list else text})
    except ValidationError:
        return False
    return True


def list_places(document, part=DesignRecord):
    places = []
    for name, info in part.model_fields.items():
        content, is_list = document.get(name), get_origin(info.annotation) is tuple
        if inner := documents.get_part_type(info.annotation):
            for row in (content or ()) if is_list else [content] if content else ():
                places += list_places(row, inner)
        elif accepts(part, name, "any-text"):
            if is_list:
                places += [TextSlot(part, name, content, index) for index in range(len(content or ()))]
            else:
                places.append(TextSlot(part, name, document, name))
    return places


def list_texts(places, texts):
    max_length = next(limit for limit in LIMITS if all(place.accepts("a" * limit) for place in places))
    # A field with a strict pattern can refuse all candidates of one draw.
    for _ in range(20):
        candidates = texts.list_candidates(max_length)
        if accepted := [text for text in candidates if all(place.accepts(text) for place in places)]:
            return accepted
    raise AssertionError(f"No text fits {places[0].name}")


def build_scrambled_document(texts):
    """Give every field a text of its own, so that no reference leads anywhere."""
    document = record_fields.build_full_document()
    for place in list_places(document):
        place.write(list_texts([place], texts)[0])
    return document


def rename(document, texts, is_acceptable):
    """Replace as many texts as `is_acceptable` allows: first equal texts together, and then field by field."""
    places = list_places(document)
    for choose_group in (TextSlot.read, lambda place: (place.part, place.name)):
        groups: dict[object, list[TextSlot]] = {}
        for place in places:
            groups.setdefault(choose_group(place), []).append(place)
        groups.pop(None, None)
        changes = [(group, texts.random.choice(list_texts(group, texts))) for group in groups.values()]
        if choose_group is not TextSlot.read:
            changes = [(group, text) for group, text in changes if not group[0].read() or texts.random.random() < 0.3]
        keep_acceptable(changes, is_acceptable)


def keep_acceptable(changes, is_acceptable):
    """Apply all changes. If the result is refused, undo them and bisect, to keep as many as possible."""
    originals = [(place, place.read()) for group, _ in changes for place in group]
    for group, text in changes:
        for place in group:
            place.write(text)
    if is_acceptable():
        return
    for place, text in originals:
        place.write(text)
    if len(changes) > 1:
        keep_acceptable(changes[: len(changes) // 2], is_acceptable)
        keep_acceptable(changes[len(changes) // 2 :], is_acceptable)


def choose_free_slug(model, texts):
    while True:
        slug = texts.random.choice(texts.list_candidates(MAX_SLUG_LENGTH)[1:])
        if slug not in integrations.RESERVED and not model.objects.filter(slug=slug).exists():
            return slug


def choose_free_name(model, texts):
    while True:
        name = texts.list_candidates(200)[0]
        if not model.objects.filter(name__iexact=name.strip()).exists():
            return name


def move_to_awkward_catalog(document, texts, *, by):
    """Return the document with new systems, teams and one new environment, whose slugs and names are awkward."""

    def name_entry(model):
        return {"slug": choose_free_slug(model, texts), "name": choose_free_name(model, texts), "by": by}

    slugs = {"staging": entries.save_environment(**name_entry(Environment)).slug}
    for party in document["parties"]:
        team = entries.save_team(**name_entry(Team), leads=[by], members=Person.objects.filter(username="cora"))
        slugs[party["system"]] = entries.save_system(**name_entry(System), team=team).slug
        party["team"] = team.slug
    text = json.dumps(document)
    for old_slug, new_slug in slugs.items():
        text = text.replace(f'"{old_slug}"', f'"{new_slug}"')
    return json.loads(text)


def create(document, texts, *, by):
    slug = choose_free_slug(Integration, texts)
    return integrations.create(name=texts.list_candidates(200)[0], slug=slug, document=document, by=by)


def release(integration, texts, *, by):
    """Make the draft as awkward as the rules allow, and sign it."""
    draft = integration.current
    document = documents.dump(draft.record)

    def is_acceptable():
        try:
            findings = revisions.check_record(draft, revisions.parse(document))
        except DomainError:
            return False
        return all(finding.severity != Severity.ERROR for finding in findings)

    rename(document, texts, is_acceptable)
    draft = revisions.save(draft, document, by=by, if_match=draft.etag)
    note = texts.list_candidates(2_000)[0]
    review = submitting.submit(draft, by=by, if_match=draft.etag, change_note=note, justification=note)
    for role in review.minimums:
        reviews.sign(review, role=role, by=by, password=by.username, seen_hash=review.content_hash)
    integration.refresh_from_db()
    assert integration.in_force_id == draft.pk
