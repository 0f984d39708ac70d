"""The answers to the questions of an import, from a person or from a program."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field

from registry.design.merge import Side
from registry.importers import Role, Sides
from registry.support import names


@dataclass(frozen=True, slots=True)
class Answers:
    """What the user answered in addition to the file. An empty string means no answer yet."""

    name: str = ""
    slug: str = ""
    project: str = ""
    type: str = ""
    criticality: str = ""
    purpose: str | None = None
    """None keeps the file's."""
    impact: str = ""
    rto: str = ""
    rpo: str = ""
    topic: str = ""
    envelope: str = ""
    consumer: str = ""
    provider: str = ""
    through: str = ""
    """The slug of the middleware that the contracts pass through."""
    kind: str = ""
    """The name of the template that was chosen in *New integration*."""
    address: str = ""
    """The base URL in production."""
    written_by: str = ""
    """The side that writes the files of a file transfer."""
    protocol_name: str = ""
    from_first_form: Collection[str] = ()
    """The names of the answers that come from *New integration*. The preview doesn't ask for them again."""
    described: str = ""
    """The side that an API description is about: "consumer" or "provider"."""
    contract: str = ""
    format: str = ""
    encoding: str = ""
    main: str = ""
    """The file of an archive to start from."""
    only: tuple[str, ...] = ()
    """The ticked operations, tags, channels or headings. Empty for the whole file."""
    takes_all: bool = False
    """Whether the whole file was chosen, in place of the last import's ticks."""
    without: tuple[str, ...] = ()
    """The headings of a design document to leave out."""
    is_split: bool = False
    """Whether each heading in `only` becomes an integration of its own."""
    accepted: Collection[str] = ()
    """The keys of the ticked suggestions."""
    ticked_lines: Collection[int] = ()
    """The lines of the settings that apply although nearby words may limit them."""
    take: Mapping[str, Side] = field(default_factory=dict)
    """By the pointer of a conflict, whose value wins: "mine" is the draft's, and "theirs" the file's."""
    spellings: dict[str, str] = field(default_factory=dict)
    """By slug, the typed names of systems that the slug can't spell."""
    teams: Mapping[str, str] = field(default_factory=dict)
    """The slugs of new systems, each with its team as typed."""
    external: Collection[str] = ()
    """The slugs of the new systems that another company runs."""
    environments: Mapping[str, str] = field(default_factory=dict)
    """The environment chosen for each base URL."""
    removed: Collection[str] = ()
    """The pointers of the items to remove, which an earlier file had."""

    @property
    def chosen_slug(self) -> str:
        return self.slug or names.derive_slug(self.name)

    @property
    def sides(self) -> Sides:
        roles: dict[str, Role] = {"consumer": "consumer", "provider": "provider"}
        return Sides(self.provider, self.consumer, roles.get(self.described))
