"""Puts what was typed in *New integration* into an imported document, and says where the file differs."""

from dataclasses import dataclass, field
from typing import Any

from registry import importers
from registry.authoring import starting
from registry.design import skeletons
from registry.design.phrases import join_words
from registry.design.record import documents, labels, protocols
from registry.design.record.system_names import SystemNames
from registry.design.writing.renames import rename_systems
from registry.importers import ImportResult
from registry.importers.base_urls import PlacedUrl
from registry.importers.updates import rename_contract
from registry.importing import matching
from registry.importing.answers import Answers
from registry.support import names

Values = dict[str, Any]


@dataclass(slots=True)
class Overruling:
    """The person's values replace the file's. Only the protocol follows the file."""

    answers: Answers
    parsed: ImportResult
    differences: list[str] = field(default_factory=list)

    def compare_title(self) -> None:
        """Note a difference if the title of an API description doesn't resemble the system typed for its side."""
        sides, title = self.answers.sides, names.slugify(self.parsed.title)
        if sides.described not in self.answers.from_first_form or not title or not sides.own:
            return
        if matching.find_closest_system(title, [sides.own]) != sides.own:
            self.differences.append(
                f"The file describes “{self.parsed.title}”. The draft takes it for {self._spell(sides.own)}, "
                f"which you named as the {sides.described}."
            )

    def compare_overview(self) -> None:
        """Note the typed values that replace the file's. An API description only proposes its overview."""
        overview = {} if self.parsed.descriptions else self.parsed.document.get("overview", {})
        for name in ("purpose", "criticality", "project"):
            typed = getattr(self.answers, name)
            if typed and overview.get(name, typed) != typed:
                self.differences.append(f"Your {name} replaces the file's: “{overview[name]}”.")

    def replace_parties(self, document: Values) -> Values:
        """A typed system replaces the file's only one in that role, or else joins the others."""
        new_slugs, added_parties = {}, []
        for role in matching.ROLES:
            typed = getattr(self.answers, role)
            parties = [party for party in document.get("parties", []) if party.get("role") == role]
            stated = [party["system"] for party in parties if "system" in party]
            if not typed or not stated or typed in stated:
                continue
            stated_names, typed_name = join_words(list(map(self._spell, stated))), self._spell(typed)
            if len(stated) == 1:
                new_slugs[stated[0]] = typed
                outcome = f"as the {role}. The draft has {typed_name} instead, with the file's URLs."
            else:
                added_parties.append({"role": role, "system": typed})
                outcome = f"as {role}s. The draft also has {typed_name}."
            remedy = f"To follow the file, clear “{role.title()}” under “Your answers”."
            self.differences.append(f"The file names {stated_names} {outcome} {remedy}")
        if not new_slugs and not added_parties:
            return document
        record = documents.parse(document)
        renamed: Values = documents.dump(rename_systems(record, SystemNames(record, None), new_slugs))
        details = matching.load_systems(self.answers.consumer, self.answers.provider)
        parties = []
        for party in [*renamed["parties"], *added_parties]:
            is_typed = party in added_parties or party.get("system") in new_slugs.values()
            # The file's team and contact are those of the system that it names.
            identity = {name: party[name] for name in ("role", "system") if name in party}
            parties.append(identity | details.get(party["system"], {}) if is_typed else party)
        return renamed | {"parties": parties}

    def apply_kind(self, document: Values) -> Values:
        """Return the document with the chosen template's type, and with its contracts if the file describes none."""
        template = skeletons.find_template(self.answers.kind)
        if template is None:
            return document
        described = _list_protocols(document)
        if not described:
            skeleton = self._build_skeleton(template)
            if matching.has_one_contract(document) and matching.has_one_contract(skeleton):
                document = rename_contract(document, skeleton["contracts"][0]["name"])
            return importers.merge(document, skeleton).document
        if not set(template.protocols or [template.name]) <= set(described):
            titles = join_words([labels.format_choice(protocol) for protocol in described])
            self.differences.append(
                f"You chose “{template.title}”, but the file describes: {titles}. The draft follows the file."
            )
            return document
        overview = document.get("overview", {})
        # An API description doesn't know of the events that come back.
        is_open = "type" not in overview or (self.parsed.descriptions and template.type == "bidirectional")
        return document | {"overview": overview | {"type": template.type}} if is_open and template.type else document

    def apply_to_contracts(self, document: Values, urls: list[PlacedUrl]) -> list[PlacedUrl]:
        """Change the contracts of `document`. Return the file's URLs whose environment is still to be chosen."""
        contracts = document.get("contracts", [])
        for contract in contracts:
            self._apply_details(contract)
        address = self.answers.address
        if not address:
            return urls
        if not matching.has_one_contract(document):
            self.differences.append(f"{address} isn't used, because the draft doesn't have exactly one contract.")
            return urls
        contract, production = contracts[0], starting.choose_production()
        stated_rows = contract.pop("base_urls", [])
        skeletons.place_address(contract, production, address)
        typed_urls = {row["url"].rstrip("/") for row in contract.get("base_urls", [])}
        for row in stated_rows:
            url = row.get("url") or ""
            if typed_urls and row.get("environment") == production:
                if url.rstrip("/") not in typed_urls:
                    self.differences.append(f"Your URL in production replaces the file's: {url}.")
            elif row.get("environment") or url.rstrip("/") not in typed_urls:
                contract.setdefault("base_urls", []).append(row)
        return [placed for placed in urls if placed.url.rstrip("/") not in typed_urls]

    def _apply_details(self, contract: Values) -> None:
        if self.answers.through:
            contract["through"] = self.answers.through
        if self.answers.protocol_name and contract.get("protocol") == "other":
            contract["protocol_name"] = self.answers.protocol_name
        if self.answers.written_by and protocols.get_traits(contract.get("protocol")).operation == "file":
            contract["definition"] = contract.get("definition", {}) | {"written_by": self.answers.written_by}

    def _build_skeleton(self, template: skeletons.Template) -> Values:
        stated = matching.find_stated_sides(self.parsed.document, None)
        systems = {role: getattr(self.answers, role) or stated.get(role) for role in matching.ROLES}
        parties = [{"role": role, "system": system} for role, system in systems.items() if system]
        skeleton = template.build_document(self.answers.chosen_slug or "new", parties=parties)
        del skeleton["parties"]
        return skeleton

    def _spell(self, slug: str) -> str:
        return (self.parsed.spellings | self.answers.spellings).get(slug, slug)


def _list_protocols(document: Values) -> list[str]:
    described = [contract["protocol"] for contract in document.get("contracts", []) if contract.get("protocol")]
    if document.get("events") or document.get("topics"):
        described.append("events")
    if document.get("saga"):
        described.append("saga")
    return list(dict.fromkeys(described))
