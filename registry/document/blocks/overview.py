"""The parties and the custom fields."""

from registry.design.record import DesignRecord
from registry.document.inputs import typed_values
from registry.document.nodes import Block, Node
from registry.document.pickers import Names
from registry.models import System


class PartiesBlock(Block):
    def name_blank(self, row: Node, name: str, blank: str, names: Names) -> str:
        """Another company's system needs no team of ours."""
        if row.stored.system in names.external_systems:
            return {"team": "", "company": "company"}.get(name, blank)
        return blank

    def asks_for_column(self, name: str, names: Names) -> bool:
        return name == "company" and bool(names.external_systems)

    def complete(self, node: Node, record: DesignRecord, names: Names) -> list[str]:
        for row in node:
            _follow_system(row, record)
        return []


def _follow_system(party: Node, record: DesignRecord) -> None:
    """A party with another system gets that system's team and contact, unless they were typed with it."""
    slug = party["system"].stored
    if slug in (None, party.stored.system, *(other.system for other in record.parties)):
        return
    system = System.objects.select_related("team").filter(slug=slug).first()
    if system is None or system.team is None or system.team.slug == party.stored.team:
        return
    for name, plain in (("team", system.team.slug), ("contact", system.contact or system.team.contact)):
        if party[name].stored == getattr(party.stored, name) and not party[name].problem:
            typed_values.fill(party[name], plain)


class CustomFieldsBlock(Block):
    def name_change(self, part: Node, names: Names) -> str:
        if custom_field := names.find_custom_field(part):
            return f"{part.block_path}, {custom_field.name}"
        return super().name_change(part, names)
