"""Plans how a document of a batch fills the blanks of a draft. The table shows that plan, and the run stores it."""

import copy
import hashlib
from collections.abc import Collection, Mapping
from dataclasses import dataclass, replace
from typing import Any

from django.db.models import QuerySet

from registry.access import permissions
from registry.authoring import revisions, starting
from registry.design.merge import Conflict, Side
from registry.design.record import DesignRecord, documents
from registry.design.record.findings import Problem
from registry.design.record.system_names import SystemNames
from registry.design.writing.renames import rename_systems
from registry.importers import ImportResult
from registry.importing import document_links, matching, plans
from registry.importing.answers import Answers
from registry.importing.document_batches import ROLES, Batch
from registry.models import Integration, Person, Revision
from registry.support.errors import Invalid

NOTE_TITLE = "Original document: Values that fill no field"
MAX_OFFERED = 3
Values = dict[str, Any]


@dataclass(frozen=True, slots=True, kw_only=True)
class Landing:
    plan: plans.ImportPlan
    differences: dict[str, Conflict]
    """By a key that changes with either value, so that a tick never replaces a value that wasn't shown."""
    party_remarks: list[str]
    url_count: int
    """How many URLs stay text."""


def select_with_draft(*, by: Person) -> QuerySet[Integration]:
    editable = permissions.select_editable_integrations(by).exclude(state=Integration.State.RETIRED)
    return editable.filter(current__state=Revision.State.DRAFT).select_related("current")


def list_drafts_between(record: DesignRecord, *, by: Person) -> list[Integration]:
    """Return the first drafts that have the record's consumer and provider."""
    sides = {party.role: party.system for party in record.parties if party.role and party.system}
    if len(sides) < len(ROLES):
        return []
    drafts = select_with_draft(by=by).select_related(None).only("slug", "name")
    for role, system in sides.items():
        drafts = drafts.filter(current__indexed_parties__role=role, current__indexed_parties__system_slug=system)
    return list(drafts[:MAX_OFFERED])


def find_draft(slug: str, *, by: Person) -> Revision:
    """Raises Invalid."""
    integration = select_with_draft(by=by).filter(slug=slug).first()
    if integration is None or integration.current is None:
        raise Invalid([Problem("choice", "is no draft that you can edit", "Choose another one, or untick the file.")])
    return integration.current


def plan_landing(
    batch: Batch,
    path: str,
    imported: ImportResult,
    draft: Revision,
    *,
    taken: Collection[str] = (),
    slugs: Mapping[str, str],
) -> Landing:
    """Plan the import of one document into a draft.

    The draft keeps its values, except for the `taken` differences. The others become a note. Raises Invalid.

    `slugs` has the existing integrations that the documents go to, by path.
    """
    document, party_remarks = _follow_parties(imported, draft.record)
    document = document_links.link_records(document, batch, path, slugs)
    url_remarks = take_out_open_urls(document)
    if len(document.get("contracts", ())) == 1 and (name := _choose_contract(imported, draft.record)):
        document["contracts"][0].setdefault("name", name)
    parsed = replace(imported, document=document)
    upload = copy.copy(batch.upload)
    upload.filename = path
    answers = Answers(contract=_choose_contract(parsed, draft.record))
    plan = plans.plan_import(upload, answers, draft, parsed)
    differences = {_identify(conflict, draft): conflict for conflict in plan.conflicts}
    take: dict[str, Side] = {conflict.path: "theirs" for key, conflict in differences.items() if key in taken}
    if take:
        plan = plans.plan_import(upload, replace(answers, take=take), draft, parsed)
    remarks = [*party_remarks, *url_remarks]
    remarks += [f"{conflict.label}: {conflict.theirs}" for conflict in plan.conflicts if conflict.path not in take]
    merged = plan.document
    add_remarks(merged, remarks, f"{NOTE_TITLE} ({path[-100:]})")
    plan = replace(plan, record=revisions.parse(merged))
    return Landing(plan=plan, differences=differences, party_remarks=party_remarks, url_count=len(url_remarks))


def _choose_contract(parsed: ImportResult, record: DesignRecord) -> str:
    """Return the name of the draft's contract that the document fills, or "".

    A draft's only contract takes the document even if their protocols differ, which is then a question.
    """
    if len(record.contracts) == 1:
        return record.contracts[0].name or ""
    return matching.find_target_contract(parsed, record)


def _identify(conflict: Conflict, draft: Revision) -> str:
    return hashlib.sha256(ascii((draft.pk, conflict.path, conflict.mine)).encode()).hexdigest()[:12]


def _follow_parties(imported: ImportResult, record: DesignRecord) -> tuple[Values, list[str]]:
    """Return the document with the draft's systems and teams, and a remark wherever it names others."""
    document = copy.deepcopy(imported.document)
    matching.match_systems(document, imported.spellings)
    own_parties = {party.system: party for party in record.parties}
    sides = {party.role: party.system for party in reversed(record.parties) if party.system}
    parties, remarks = [], []
    new_slugs: dict[str, str] = {}
    for party in document.get("parties", ()):
        system, role = party.get("system"), party.get("role")
        if not system:
            continue
        own = own_parties.get(system)
        is_blank = own is None and role not in sides and None not in sides
        if is_blank or (own and (not own.role or role in (None, own.role))):
            team = party.pop("team", None)
            if team and team != (own and own.team):
                remarks.append(f"As the team of {system}, the document names {team}.")
            parties.append(party)
            continue
        remarks.append(f"As the {role or 'party'}, the document names {imported.spellings.get(system, system)}.")
        if own is None and role in sides and sides[role] not in new_slugs.values():
            new_slugs[system] = sides[role] or ""
    stated = revisions.parse(document | {"parties": parties})
    document = copy.deepcopy(documents.dump(rename_systems(stated, SystemNames(stated, None), new_slugs)))
    contracts = document.get("contracts", ())
    for contract in contracts:
        for role in ROLES:
            if len(contracts) == 1 and any(getattr(own_contract, role) for own_contract in record.contracts):
                # The remark about the parties has this difference.
                contract.pop(role, None)
            elif role in sides:
                contract.setdefault(role, sides[role])
    return document, remarks


def add_remarks(document: Values, remarks: list[str], title: str = NOTE_TITLE) -> None:
    note = {"title": title, "text": "\n".join(f"- {remark}" for remark in remarks)}
    if remarks and note not in document.get("notes", ()):
        document["notes"] = [*document.get("notes", ()), note]


def take_out_open_urls(document: Values) -> list[str]:
    """Remove the URLs whose environment isn't known, and return a remark for each."""
    remarks = []
    environments = starting.load_environments()
    for contract in document.get("contracts", ()):
        for row in list(contract.get("base_urls", ())):
            if "url" not in row or row.get("environment") in environments:
                continue
            contract["base_urls"].remove(row)
            place = f" in {row['environment']}" if "environment" in row else ""
            remarks.append(f"Base URL of {contract.get('name', 'a contract')}{place}: `{row['url']}`")
    return remarks
