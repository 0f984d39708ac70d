"""The chapters of the design document."""

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Chapter:
    """A chapter, and the sections of the record that it shows."""

    number: int
    title: str
    sections: tuple[str, ...]

    @property
    def name(self) -> str:
        """The name in addresses, anchors and notes, which is that of its first section."""
        return self.sections[0]


CHAPTERS = (
    Chapter(1, "Overview and context", ("overview", "sla", "parties", "notes", "attachments", "answers")),
    Chapter(2, "Topology", ("topology",)),
    Chapter(3, "Service contracts", ("contracts",)),
    Chapter(4, "Events", ("events", "topics", "ordering", "deduplication")),
    Chapter(5, "Data consistency", ("consistency", "saga")),
    Chapter(6, "Testing", ("testing",)),
    Chapter(7, "Monitoring and alerting", ("monitoring",)),
)
CHAPTER_OF_SECTION = {section: chapter for chapter in CHAPTERS for section in chapter.sections}
