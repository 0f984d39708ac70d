"""What a kind of entry consists of: its fields, and how they are read from a row and given to a service."""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from typing import Annotated, Any, ClassVar, NoReturn

from django.db import IntegrityError, connection, models, transaction
from pydantic import AfterValidator, BaseModel, ConfigDict, Field

from registry.design import secret_text
from registry.design.record import DesignRecord
from registry.design.record.findings import Problem
from registry.models import Person
from registry.support.errors import Conflict, Invalid
from registry.support.validation import MAX_PROSE_LENGTH, normalize_like_browser

Fields = dict[str, Any]
FindDraft = Callable[[str], DesignRecord | None]
"""Returns the newest text of an integration's record, which may still be in a file."""
LOCK_KEY = 0x636F6E66
"""The key of the advisory lock: "conf" in ASCII."""
Names = Annotated[list[str], AfterValidator(lambda names: sorted(set(names)))]
"""Texts whose order doesn't matter."""


class Entry(BaseModel):
    """The fields of an entry. Each has the name of its column and of its service's argument."""

    model_config = ConfigDict(
        extra="forbid", strict=True, str_strip_whitespace=True, use_attribute_docstrings=True, defer_build=True
    )


@dataclass(frozen=True, slots=True)
class Reference:
    """Marks a field that names one or several rows. The service gets the rows."""

    model: type[models.Model]
    noun: str
    column: str = "slug"

    def resolve(self, path: str, names: str | list[str]) -> Any:
        name_list = names if isinstance(names, list) else [names]
        rows = self.model._default_manager.in_bulk(name_list, field_name=self.column)
        if unknown := [name for name in name_list if name not in rows]:
            refuse(path, f"there is no {self.noun} {unknown[0][:150]!r}", f"Correct the name, or add the {self.noun}.")
        return list(rows.values()) if isinstance(names, list) else rows[names]


def list_of(choices: Iterable[str]) -> Any:
    """Mark a list whose texts must be among the choices."""
    return Field(json_schema_extra={"items": {"type": "string", "enum": [str(choice) for choice in choices]}})


def one_of(choices: Iterable[str]) -> Any:
    """Mark a text that must be one of the choices."""
    return Field(json_schema_extra={"enum": [str(choice) for choice in choices]})


def refuse(path: str, message: str, fix: str) -> NoReturn:
    raise Invalid([Problem(path, message, fix)])


def lock_configuration() -> None:
    """Wait for other transactions that compare entries with rows and then write them."""
    with connection.cursor() as cursor:
        cursor.execute("SELECT pg_advisory_xact_lock(%s)", [LOCK_KEY])


@dataclass(frozen=True, slots=True)
class Saved[Row: models.Model]:
    """A row that was written, and its new secret if it has one."""

    row: Row
    secret: str = field(default="", repr=False)
    note: str = ""
    """What else has changed."""


class Resource[Row: models.Model]:
    """A kind of entry."""

    name: ClassVar[str]
    """The name of its list, in URLs and in files."""
    noun: ClassVar[str]
    entry: ClassVar[type[Entry]]
    facts: ClassVar[type[Entry]] = Entry
    """The fields that can only be read."""
    key: ClassVar[tuple[str, ...]] = ("slug",)
    """The fields by which a file identifies an entry."""
    is_key_unique: ClassVar[bool] = True
    address: ClassVar[str] = "slug"
    """The column by which a URL identifies an entry."""
    fixed: ClassVar[tuple[str, ...]] = ("slug",)
    """Fields that can't be changed."""
    has_secret: ClassVar[bool] = False
    deletion: ClassVar[str] = "delete"
    """What deleting an entry does."""

    def select(self) -> models.QuerySet[Row]:
        """Select the rows, with all that `read` needs."""
        raise NotImplementedError

    def save(self, arguments: Fields, row: Row | None, *, by: Person) -> Saved[Row]:
        """Call the service that creates an entry, or changes `row`. References in `arguments` are rows."""
        raise NotImplementedError

    def delete(self, row: Row, /, *, by: Person) -> None:
        raise NotImplementedError

    def require_reader(self, by: Person) -> None:
        """Raise NotAllowed unless the user may read the entries. Scoping applies too."""

    def require_writer(self, by: Person) -> None:
        """Raise NotAllowed if the user can't write any entry. The service decides about each one."""
        raise NotImplementedError

    def read_special(self, row: Row) -> Fields:
        """Return the fields and facts that are not columns of the row."""
        return {}

    def is_deleted(self, row: Row) -> bool:
        """Whether the row only remains because history refers to it."""
        return False

    def find_delay(self, fields: Fields, find_draft: FindDraft) -> str:
        """Return what a new entry has to wait for, or ""."""
        return ""

    def list_differences(self, row: Row, fields: Fields) -> list[str]:
        """Return the names of the fields that differ from the row.

        An earlier release may have stored a text unmasked, so both forms count as the same.
        """
        stored_fields, masked_fields = self.read(row), self.mask(fields)
        return [name for name in fields if stored_fields[name] not in (fields[name], masked_fields[name])]

    def mask(self, fields: Fields) -> Fields:
        """Return the fields as a service stores typed text: masked, and cut if the mask made it too long."""
        max_lengths = {column.name: column.max_length for column in self.select().model._meta.fields}
        masked_fields = {}
        for name, content in fields.items():
            masked = secret_text.change_texts(content, secret_text.mask)
            if isinstance(masked, str) and masked != content:
                masked = normalize_like_browser(masked)[: max_lengths.get(name) or MAX_PROSE_LENGTH]
            masked_fields[name] = masked
        return masked_fields

    def read(self, row: Row, shape: type[Entry] | None = None) -> Fields:
        """Return the fields of a row, or with `shape` its facts."""
        special_fields = self.read_special(row)
        return {
            name: special_fields[name] if name in special_fields else _read_column(row, name, about.metadata)
            for name, about in (shape or self.entry).model_fields.items()
        }

    def read_kept(self, row: Row) -> Fields:
        """Return the values that stay if a file or a request leaves their fields out."""
        return self.read(row)

    def drop_defaults(self, fields: Fields) -> Fields:
        return {name: fields[name] for name in fields if fields[name] != self.entry.model_fields[name].default}

    def get_key(self, fields: Mapping[str, Any]) -> tuple[str, ...]:
        return tuple(fields[name] for name in self.key)

    def write(self, fields: Fields, row: Row | None, *, by: Person) -> Saved[Row]:
        """Create an entry or change `row`, and return the row as it is then. Raises DomainError."""
        self.require_writer(by)
        differences = self.list_differences(row, fields) if row else []
        if row and not differences:
            return Saved(row)
        for name in differences:
            if name in self.fixed:
                refuse(name, "can't be changed", f"Add another {self.noun} instead.")
        try:
            with transaction.atomic():
                saved = self.save(self._resolve(fields), row, by=by)
        except IntegrityError:
            raise Conflict(f"This {self.noun} conflicts with another one.", "Choose another name.") from None
        return Saved(self.select().filter(pk=saved.row.pk).first() or saved.row, saved.secret, saved.note)

    def _resolve(self, fields: Fields) -> Fields:
        arguments = dict(fields)
        for name, about in self.entry.model_fields.items():
            if (reference := _find_reference(about.metadata)) and fields[name] is not None:
                arguments[name] = reference.resolve(name, fields[name])
        return arguments


def _read_column(row: models.Model, name: str, metadata: list[Any]) -> Any:
    column = getattr(row, name)
    reference = _find_reference(metadata)
    if reference and isinstance(column, models.Model):
        return getattr(column, reference.column)
    if isinstance(column, list):
        return sorted(column)
    return str(column) if isinstance(column, models.TextChoices) else column


def _find_reference(metadata: list[Any]) -> Reference | None:
    return next((mark for mark in metadata if isinstance(mark, Reference)), None)


class IdFacts(Entry):
    id: int
    """The number in its URL."""
