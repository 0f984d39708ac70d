"""Compares two sets of .proto files. Calls protect generated code and JSON too; events protect their bytes."""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Literal

from ..definitions.proto.tree import SCALARS, Enum, Field, Message, Method, Options, ProtoFile
from .effects import BACKWARD, FORWARD, Effect
from .keywords import NO_RULE

_SAME_ENCODING = (
    {"int32", "uint32", "int64", "uint64", "bool", "enum"},
    {"sint32", "sint64"},
    {"string", "bytes"},
    {"fixed32", "sfixed32"},
    {"fixed64", "sfixed64"},
)
MAX_RENAMED_TYPES = 100
Harm = Literal["bytes", "code", "missing", "none", "unknown", "undeclared"]
"""`code`: generated code or JSON changes. `missing`: that, and readers of the old schema get no value."""
_REASONS: dict[Harm, str] = {
    "bytes": "Programs with the other version misread or refuse the bytes",
    "code": "The bytes stay readable, but generated code or JSON changes",
    "missing": "Programs that use it get no value, or no longer compile",
    "unknown": NO_RULE,
    "undeclared": "The type is declared in a file that is missing",
}
Finding = tuple[str, Harm]


@dataclass(frozen=True, slots=True)
class ProtoApi:
    """Parsed files, the main one first."""

    files: list[ProtoFile]
    events: dict[str, str] | None = None
    """The message of each event by the event's name, or None if the files describe calls."""


class _Declarations:
    """All declarations by their full names."""

    def __init__(self, api: ProtoApi) -> None:
        self.package = api.files[0].package
        self.types: dict[str, Message | Enum] = {}
        self.files: dict[str, ProtoFile] = {}
        self.methods: dict[str, Method] = {}
        self.extensions: dict[str, Field] = {}
        for file in api.files:
            prefix = f"{file.package}." if file.package else ""
            for declared in (*file.walk(), *file.iter_enums()):
                assert isinstance(declared, Message | Enum)
                self.types[prefix + declared.name], self.files[prefix + declared.name] = declared, file
            if file.package != self.package:
                continue
            for service in file.services:
                self.methods |= {f"/{prefix}{service.name}/{method.name}": method for method in service.methods}
            self.extensions |= {prefix + field.name: field for field in file.extends}
            for message in file.walk():
                self.extensions |= {f"{prefix}{message.name}.{field.name}": field for field in message.extends}

    def resolve(self, name: str, scope: str) -> str:
        if name in SCALARS or name.startswith("."):
            return name.removeprefix(".")
        steps = scope.split(".")
        candidates = (".".join([*steps[:depth], name]).lstrip(".") for depth in range(len(steps), -1, -1))
        return next(
            (candidate for candidate in candidates if candidate in self.types), name.removeprefix(f"{self.package}.")
        )

    def shorten(self, name: str) -> str:
        return name.removeprefix(f"{self.package}.") if self.package else name

    def find_users(self, events: dict[str, str] | None) -> dict[str, list[str]]:
        """Return the methods or events that lead to each type."""
        roots = {name: [method.request, method.response] for name, method in self.methods.items()}
        users: dict[str, list[str]] = {}
        for user, names in (roots if events is None else {name: [events[name]] for name in events}).items():
            reached = list(dict.fromkeys(self.resolve(name, self.package) for name in names))
            seen = set(reached)
            for name in reached:
                users.setdefault(name, []).append(user)
                declared = self.types.get(name)
                inner = {self.resolve(field.type, name) for field in getattr(declared, "fields", ())} - seen
                seen |= inner
                reached += inner
        return users


def compare_proto(old: ProtoApi, new: ProtoApi) -> Iterator[Effect]:
    return _ProtoComparer(old, new).compare()


class _ProtoComparer:
    def __init__(self, old: ProtoApi, new: ProtoApi) -> None:
        self.old, self.new = _Declarations(old), _Declarations(new)
        self.old_events, self.new_events = old.events, new.events
        self.users = self.old.find_users(old.events)
        self.compared: set[tuple[str, str]] = set()

    def compare(self) -> Iterator[Effect]:
        if self.old.package != self.new.package:
            what = f"{self.old.package or '(none)'} is now {self.new.package or '(none)'}"
            yield Effect("breaking", "Package", what, "The path of every call and the name of every type change")
            return
        yield from self._compare_methods() if self.old_events is None else self._compare_events(self.old_events)
        for name in self.old.types:
            is_own = self.old.files[name].package == self.old.package and self.old_events is None
            if is_own or name in self.users:
                reaches = tuple(self.users.get(name, ()))
                yield from (
                    self._judge(self.old.shorten(name), *finding, reaches) for finding in self._compare_type(name, name)
                )
        for name, file in self.new.files.items():
            if name not in self.old.types and file.package == self.new.package:
                yield Effect("harmless", self.new.shorten(name), "the type is new")
        for name, field in self.old.extensions.items():
            after = self.new.extensions.get(name)
            findings: list[Finding] = [("the extension was removed", "missing")]
            if after is not None:
                findings = list(self._compare_field(field, after, name, name))
                findings += [("it extends another message", "bytes")] if field.extends != after.extends else []
            yield from (self._judge(self.old.shorten(name), *finding, ()) for finding in findings)

    def _judge(self, subject: str, what: str, harm: Harm, reaches: tuple[str, ...]) -> Effect:
        effect = Effect("breaking", subject, what, _REASONS.get(harm, ""), reaches)
        if harm in ("unknown", "undeclared"):
            return replace(effect, verdict="not_compared")
        if harm == "none" or (harm == "code" and self.old_events is not None):
            return replace(effect, verdict="harmless", reason="")
        if harm == "missing" and self.old_events is not None:
            return replace(effect, reason=FORWARD.reason, mode="forward")
        if what.endswith("is new and required") and self.old_events is not None:
            return replace(effect, reason=BACKWARD.reason, mode="backward")
        return effect

    def _compare_events(self, old_events: dict[str, str]) -> Iterator[Effect]:
        for name, message in old_events.items():
            before = self.old.resolve(message, self.old.package)
            after = self.new.resolve((self.new_events or {}).get(name, message), self.new.package)
            if after not in self.new.types:
                yield Effect("breaking", name, "the event was removed", "Its consumers no longer get it", (name,))
            elif before != after:
                yield from (self._judge(name, *finding, (name,)) for finding in self._compare_type(before, after))

    def _compare_methods(self) -> Iterator[Effect]:
        for path, old in self.old.methods.items():
            new = self.new.methods.get(path)
            if new is None:
                yield Effect("breaking", path, "the method was removed", "Its callers fail", (path,))
            else:
                yield from (self._judge(path, *finding, (path,)) for finding in self._compare_method(old, new))
        for path in self.new.methods:
            if path not in self.old.methods:
                yield Effect("harmless", path, "the method is new", reaches=(path,))

    def _compare_method(self, old: Method, new: Method) -> Iterator[Finding]:
        for label, before, after in (("request", old.request, new.request), ("response", old.response, new.response)):
            names = self.old.resolve(before, self.old.package), self.new.resolve(after, self.new.package)
            if names[0] != names[1]:
                yield f"the {label} is now {after} instead of {before}", self._judge_types(*names)
        if old.kind != new.kind:
            yield f"streaming changed from “{old.kind}” to “{new.kind}”", "bytes"
        if _select_options(old.options, "idempotency_level") != _select_options(new.options, "idempotency_level"):
            yield "the idempotency level changed", "code"
        if _select_options(old.options, "(google.api.http)") != _select_options(new.options, "(google.api.http)"):
            yield "the HTTP mapping changed", "unknown"

    def _compare_type(self, old_name: str, new_name: str) -> Iterator[Finding]:
        old, new = self.old.types.get(old_name), self.new.types.get(new_name)
        if old is None or new is None:
            yield "the type was removed", "code"
            return
        old_file, new_file = self.old.files[old_name], self.new.files[new_name]
        if old_file.syntax != new_file.syntax:
            yield f"the syntax is now {new_file.syntax} instead of {old_file.syntax}", "code"
        elif _select_options((*old_file.options, *old.options), "features") != _select_options(
            (*new_file.options, *new.options), "features"
        ):
            yield "the features changed", "unknown"
        if isinstance(old, Message) and isinstance(new, Message):
            yield from self._compare_fields(old, new, old_name, new_name)
        elif isinstance(old, Enum) and isinstance(new, Enum):
            yield from _compare_values(old, new)
        else:
            yield "an enum and a message were exchanged", "bytes"
        yield from _compare_reservations(old, new)

    def _compare_fields(self, old: Message, new: Message, old_scope: str, new_scope: str) -> Iterator[Finding]:
        remaining = {field.number: field for field in old.fields}
        old_numbers = {field.name: field.number for field in old.fields}
        for field in new.fields:
            if old_numbers.get(field.name, field.number) != field.number:
                yield f"{field.name} now has the number {field.number} instead of {old_numbers[field.name]}", "bytes"
            if before := remaining.pop(field.number, None):
                yield from self._compare_field(before, field, old_scope, new_scope)
                yield from _compare_oneof(before, field, old, new)
            elif any(field.number in numbers for numbers in old.reserved.ranges):
                yield f"{field.name} uses the reserved number {field.number}", "bytes"
            elif field.name not in old_numbers:
                is_required = field.label == "required"
                yield (
                    (f"{field.name} is new and required", "bytes") if is_required else (f"{field.name} is new", "none")
                )
        new_names = {field.name for field in new.fields}
        for field in remaining.values():
            if field.name not in new_names:
                is_needed = field.label == "required" or bool(field.oneof)
                yield f"{field.name} was removed", "bytes" if is_needed else "missing"

    def _compare_field(self, old: Field, new: Field, old_scope: str, new_scope: str) -> Iterator[Finding]:
        name = old.name
        if name != new.name:
            yield f"{name} is now called {new.name}", "code"
        elif old.json_name != new.json_name:
            yield f"{name} is now called {new.json_name} in JSON instead of {old.json_name}", "code"
        if old.number != new.number:
            yield f"{name} now has the number {new.number} instead of {old.number}", "bytes"
        types = self.old.resolve(old.type, old_scope), self.new.resolve(new.type, new_scope)
        retyped = f"{name} is now {new.labeled_type} instead of {old.labeled_type}"
        if (old.key, old.is_group) != (new.key, new.is_group):
            yield retyped, "bytes"
        elif types[0] != types[1]:
            yield retyped, self._judge_types(*types)
        if old.label != new.label:
            labels = {old.label, new.label}
            is_packed = types[0] in SCALARS - {"string", "bytes"} or isinstance(self.old.types.get(types[0]), Enum)
            is_misread = "required" in labels or ("repeated" in labels and is_packed)
            yield (
                f"{name} is now {new.label or 'singular'} instead of {old.label or 'singular'}",
                "bytes" if is_misread else "code",
            )
        if _select_options(old.options, "default") != _select_options(new.options, "default"):
            yield f"{name} has another default", "bytes"
        if _select_options(old.options, "features") != _select_options(new.options, "features"):
            yield f"{name} has other features", "unknown"
        if new.is_deprecated and not old.is_deprecated:
            yield f"{name} is deprecated", "none"

    def _judge_types(self, old_name: str, new_name: str) -> Harm:
        """Judge a type in the place of another. Messages with other names can have the same fields."""
        old, new = self.old.types.get(old_name), self.new.types.get(new_name)
        kinds = {"enum" if isinstance(old, Enum) else old_name, "enum" if isinstance(new, Enum) else new_name}
        if any(kinds <= group for group in _SAME_ENCODING) or (old_name, new_name) in self.compared:
            return "code"
        if (old is None and old_name not in SCALARS) or (new is None and new_name not in SCALARS):
            return "undeclared" if self.old_events is not None and not {old_name, new_name} & SCALARS else "bytes"
        if not (isinstance(old, Message) and isinstance(new, Message)) or len(self.compared) > MAX_RENAMED_TYPES:
            return "bytes"
        self.compared.add((old_name, new_name))
        is_misread = any(harm not in ("code", "none") for _, harm in self._compare_type(old_name, new_name))
        if is_misread:
            self.compared.discard((old_name, new_name))
        return "bytes" if is_misread else "code"


def _select_options(options: Options, name: str) -> set[tuple[str, str]]:
    return {(option.full_name, "".join(option.value.split())) for option in options if option.name[0] == name}


def _compare_oneof(old: Field, new: Field, old_message: Message, new_message: Message) -> Iterator[Finding]:
    """Values are lost if fields that could be set together now exclude each other, or the reverse."""
    if old.oneof == new.oneof:
        return
    numbers = {field.number for field in old_message.fields} & {field.number for field in new_message.fields}
    before, after = (
        {other.number for other in message.fields if field.oneof and other.oneof == field.oneof}
        & numbers - {old.number}
        for field, message in ((old, old_message), (new, new_message))
    )
    what = f"{old.name} is now in the oneof {new.oneof}" if new.oneof else f"{old.name} left the oneof {old.oneof}"
    if before == after:
        yield what, "code"
    else:
        yield what, "missing" if after < before else "bytes"


def _compare_values(old: Enum, new: Enum) -> Iterator[Finding]:
    before, after = ({value.name: value.number for value in enum.values} for enum in (old, new))
    for name, number in before.items():
        if name not in after:
            yield f"the value {name} was removed", "code"
        elif after[name] != number:
            yield f"{name} is now {after[name]} instead of {number}", "bytes"
    for name, number in after.items():
        if name not in before:
            is_reserved = any(number in numbers for numbers in old.reserved.ranges)
            yield (
                (f"{name} uses the reserved number {number}", "bytes")
                if is_reserved
                else (f"the value {name} is new", "none")
            )


def _compare_reservations(old: Message | Enum, new: Message | Enum) -> Iterator[Finding]:
    for label, before, after in (
        ("reserved", old.reserved.ranges, new.reserved.ranges),
        ("open for extensions", getattr(old, "extensible", ()), getattr(new, "extensible", ())),
    ):
        for numbers in before:
            first_free = numbers.start
            for other in sorted(after, key=lambda candidate: candidate.start):
                first_free = other.end + 1 if first_free in other else first_free
            if first_free <= numbers.end:
                yield f"the number {first_free} is no longer {label}", "code"
    for name in sorted(dict(old.reserved.names).keys() - dict(new.reserved.names).keys()):
        yield f"the name {name} is no longer reserved", "code"
