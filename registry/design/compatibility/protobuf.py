"""Compares two sets of .proto files. Calls protect generated code and JSON too; events protect their bytes."""

import itertools
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Literal

from ..definitions.proto.tree import INTEGERS, SCALARS, Enum, Field, Message, Method, Option, Options, ProtoFile
from .accounting import declarations
from .budget import spend
from .documents import has_effect
from .effects import BACKWARD, FORWARD, Effect, to_key
from .reach import Reach
from .rest import NO_RULE, list_changed_keys

_VARINTS = {name: INTEGERS[name] for name in ("int32", "uint32", "int64", "uint64")}
_VARINTS |= {"bool": range(2), "enum": INTEGERS["int32"]}
_WIDER_TYPES = {("sint32", "sint64"), ("string", "bytes")}
_JUDGED_OPTIONS = ("json_name", "default", "packed", "allow_alias", "idempotency_level")
"""Readers accept packed and unpacked lists alike."""
_BLOCK_WORDS = re.compile(r"""(?:"(?:[^"\\]|\\.)*" ?|'(?:[^'\\]|\\.)*' ?)+|\S+""")
_DOCUMENTING_OPTION = re.compile(r"\(.*(openapi|gnostic|\b(alpha|beta|experimental)(?![a-z]))")
_CONSTRAINT = re.compile(
    r"\(\.?(buf\.)?validate\..*\.((?P<upper>max_\w+|lte?)|(?P<lower>min_\w+|gte?)|pattern|required)"
)
_NEWER_NAMES = {"(validate.rules)": "(buf.validate.field)", "(validate.required)": "(buf.validate.oneof).required"}
"""What protovalidate calls the options of protoc-gen-validate."""
_DEMAND = re.compile(r"required|\.(min_\w+|len|gte?|const|pattern)\b", re.IGNORECASE)
MAX_RENAMED_TYPES = 100
MAX_OPTION_DEPTH = 20
Harm = Literal[
    "bytes", "code", "missing", "narrower", "wider", "refused", "allowed", "none", "unknown", "undeclared", "unreadable"
]
"""What a change does. `_REASONS` explains most kinds.

`code`: generated code or JSON changes. `missing`: that, and readers of the old schema get no value. `narrower` and
`wider`: the new version holds fewer or more values. `refused` and `allowed`: its validation is stricter or looser.
"""
_REASONS: dict[Harm, str] = {
    "bytes": "Programs with the other version misread or refuse the bytes",
    "code": "The bytes stay readable, but generated code or JSON changes",
    "missing": "Programs that use it get no value, or no longer compile",
    "narrower": "Values of the old version can be cut off",
    "wider": "Programs with the old version can cut off values",
    "refused": "Messages that were valid are refused",
    "unreadable": "Programs with the old version refuse a message with this value",
    "unknown": NO_RULE,
    "undeclared": "The type is declared in a file that is missing",
}
Finding = tuple[str, Harm] | tuple[str, Harm, str]
"""What changed, its harm, and the option that it is about."""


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
        self.methods: dict[str, Method] = {}
        self.extensions: dict[str, Field] = {}
        self.files: dict[str, ProtoFile] = {}
        """The file of each type, method and extension."""
        for file in api.files:
            prefix = f"{file.package}." if file.package else ""
            types: dict[str, Message | Enum] = {prefix + message.name: message for message in file.walk()}
            types |= {prefix + enum.name: enum for enum in file.iter_enums()}
            methods = {
                f"/{prefix}{service.name}/{method.name}": replace(method, options=service.options + method.options)
                for service in file.services
                for method in service.methods
            }
            extensions = {prefix + field.name: field for field in file.extends}
            for message in file.walk():
                extensions |= {f"{prefix}{message.name}.{field.name}": field for field in message.extends}
            self.types |= types
            self.methods |= methods
            self.extensions |= extensions
            self.files |= dict.fromkeys([*types, *methods, *extensions], file)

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

    def find_users(self, events: dict[str, str] | None) -> Reach[str]:
        """Return the methods or events that lead to each type."""
        roots = {event: [self.resolve(name, self.package)] for event, name in (events or {}).items()}
        for path, method in self.methods.items() if events is None else ():
            roots[path] = [self.resolve(name, self.files[path].package) for name in (method.request, method.response)]
        return Reach(roots, lambda name: [self.resolve(field.type, name) for field in self._list_fields(name)])

    @cached_property
    def required_types(self) -> set[str]:
        fields = ((name, field) for name in self.types for field in self._list_fields(name))
        return {self.resolve(field.type, name) for name, field in fields if field.label == "required"}

    def _list_fields(self, name: str) -> list[Field]:
        return getattr(self.types.get(name), "fields", [])


def compare_proto(old: ProtoApi, new: ProtoApi) -> list[Effect]:
    effects = list(_ProtoComparer(old, new).compare())
    before, after = (declarations.read_proto(api.files, api.events) for api in (old, new))
    return effects + declarations.list_unjudged(before, after, effects)


class _ProtoComparer:
    def __init__(self, old: ProtoApi, new: ProtoApi) -> None:
        self.old, self.new = _Declarations(old), _Declarations(new)
        self.old_events, self.new_events = old.events, new.events
        self.users = self.old.find_users(old.events)
        self.new_paths = {file.path for file in new.files}
        self.compared: set[tuple[str, str]] = set()

    def compare(self) -> Iterator[Effect]:
        if self.old.package != self.new.package:
            what = f"{self.old.package or '(none)'} is now {self.new.package or '(none)'}"
            yield Effect("breaking", "Package", what, "The path of every call and the name of every type change")
            return
        yield from self._compare_methods() if self.old_events is None else self._compare_events(self.old_events)
        # Code is generated for the types that no call reaches, too.
        is_offered = self.old_events is None
        names = [name for name in self.old.types if name in self.users or (is_offered and self._is_kept(name))]
        for name in names:
            yield from self._judge_all(
                self.old.shorten(name), self._compare_type(name, name), self.users.list_users(name)
            )
        for name in [*self.new.types, *self.new.extensions]:
            if name not in self.old.files:
                kind = "type" if name in self.new.types else "extension"
                yield Effect("harmless", self.new.shorten(name), f"the {kind} is new")
        for name in filter(self._is_kept, self.old.extensions):
            field, after = self.old.extensions[name], self.new.extensions.get(name)
            findings: list[Finding] = [("the extension was removed", "missing")]
            if after is not None:
                findings = list(self._compare_field(field, after, name, name))
                findings += [("it extends another message", "bytes")] if field.extends != after.extends else []
            yield from self._judge_all(self.old.shorten(name), findings)
        yield from self._compare_files([*names, *self.old.methods])

    def _is_kept(self, name: str) -> bool:
        """Whether the new version should still have this old declaration.

        A file of another package that is no longer imported hasn't lost its declarations.
        """
        file = self.old.files[name]
        return file.package == self.old.package or file.path in self.new_paths

    def _compare_files(self, names: list[str]) -> Iterator[Effect]:
        """The options of a file apply to its declarations, which can move to another file."""
        pairs = [(self.old.files[name], self.new.files[name]) for name in names if name in self.new.files]
        for old, new in {(id(old), id(new)): (old, new) for old, new in pairs}.values():
            yield from self._judge_all("Options", _compare_options(new.path or "the file", old.options, new.options))

    def _judge_all(self, subject: str, findings: Iterable[Finding], reaches: tuple[str, ...] = ()) -> list[Effect]:
        return [self._judge(subject, reaches, *finding) for finding in findings]

    def _judge(self, subject: str, reaches: tuple[str, ...], what: str, harm: Harm, option: str = "") -> Effect:
        effect = Effect("breaking", subject, what, _REASONS.get(harm, ""), reaches)
        is_event = self.old_events is not None
        if harm in ("unknown", "undeclared"):
            return replace(effect, verdict="not_compared", keyword=option)
        if harm in ("none", "code" if is_event else "allowed"):
            return effect.to_harmless()
        if harm in ("missing", "wider", "allowed", "unreadable") and is_event:
            return replace(effect, reason=FORWARD.reason, mode="forward")
        if harm in ("narrower", "refused") and is_event:
            return replace(effect, reason=BACKWARD.reason, mode="backward")
        return effect

    def _compare_events(self, old_events: dict[str, str]) -> Iterator[Effect]:
        for name, message in old_events.items():
            before = self.old.resolve(message, self.old.package)
            after = self.new.resolve((self.new_events or {}).get(name, message), self.new.package)
            if after not in self.new.types:
                yield Effect("breaking", name, "the event was removed", "Its consumers no longer get it", (name,))
            elif before != after:
                yield from self._judge_all(name, self._compare_type(before, after), (name,))

    def _compare_methods(self) -> Iterator[Effect]:
        for path in filter(self._is_kept, self.old.methods):
            if path in self.new.methods:
                yield from self._judge_all(path, self._compare_method(path), (path,))
            else:
                yield Effect("breaking", path, "the method was removed", "Its callers fail", (path,))
        for path in self.new.methods:
            if path not in self.old.methods:
                yield Effect("harmless", path, "the method is new", reaches=(path,))

    def _compare_method(self, path: str) -> Iterator[Finding]:
        old, new, package = self.old.methods[path], self.new.methods[path], self.old.files[path].package
        for label, before, after in (("request", old.request, new.request), ("response", old.response, new.response)):
            names = self.old.resolve(before, package), self.new.resolve(after, package)
            if names[0] != names[1]:
                yield f"the {label} is now {after} instead of {before}", self._judge_types(*names)
        if old.kind != new.kind:
            yield f"streaming changed from “{old.kind}” to “{new.kind}”", "bytes"
        if old.get_value("idempotency_level") != new.get_value("idempotency_level"):
            yield "the idempotency level changed", "code"
        yield from _compare_options("the method", old.options, new.options)

    def _compare_type(self, old_name: str, new_name: str) -> Iterator[Finding]:
        old, new = self.old.types.get(old_name), self.new.types.get(new_name)
        if old is None or new is None:
            yield "the type was removed", "code"
            return
        old_file, new_file = self.old.files[old_name], self.new.files[new_name]
        if old_file.syntax != new_file.syntax:
            yield f"the syntax is now {new_file.syntax} instead of {old_file.syntax}", "code"
        yield from _compare_options("the type", _collect_options(old), _collect_options(new))
        if isinstance(old, Message) and isinstance(new, Message):
            yield from self._compare_fields(old, new, old_name, new_name)
        elif isinstance(old, Enum) and isinstance(new, Enum):
            yield from _compare_values(old, new, is_required=old_name in self.old.required_types)
        else:
            yield "an enum and a message were exchanged", "bytes"
        yield from _compare_reservations(old, new)

    def _compare_fields(self, old: Message, new: Message, old_scope: str, new_scope: str) -> Iterator[Finding]:
        spend(len(old.fields))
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
                yield _judge_new_field(field)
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
            is_packed = types[0] in SCALARS - {"string", "bytes"} or isinstance(self.old.types.get(types[0]), Enum)
            what = f"{name} is now {new.label or 'singular'} instead of {old.label or 'singular'}"
            yield what, _judge_labels(old.label, new.label, is_packed=is_packed)
        if old.get_value("default") != new.get_value("default"):
            yield f"{name} has another default", "bytes"
        yield from _compare_options(name, old.options, new.options)
        if new.is_deprecated and not old.is_deprecated:
            yield f"{name} is deprecated", "none"

    def _judge_types(self, old_name: str, new_name: str) -> Harm:
        """Judge a type in the place of another. Messages with other names can have the same fields."""
        old, new = self.old.types.get(old_name), self.new.types.get(new_name)
        if isinstance(old, Enum) and isinstance(new, Enum):
            return "code" if _has_same_meanings(old, new) else "bytes"
        kinds = ("enum" if isinstance(old, Enum) else old_name, "enum" if isinstance(new, Enum) else new_name)
        if harm := _judge_scalars(*kinds):
            return harm
        if (old_name, new_name) in self.compared:
            return "code"
        if (old is None and old_name not in SCALARS) or (new is None and new_name not in SCALARS):
            return "undeclared" if self.old_events is not None and not {old_name, new_name} & SCALARS else "bytes"
        if not (isinstance(old, Message) and isinstance(new, Message)) or len(self.compared) > MAX_RENAMED_TYPES:
            return "bytes"
        self.compared.add((old_name, new_name))
        harms = {harm for _, harm, *_ in self._compare_type(old_name, new_name)} - {"code", "none"}
        if not harms:
            return "code"
        self.compared.discard((old_name, new_name))
        return harms.pop() if len(harms) == 1 else "bytes"


def _has_same_meanings(old: Enum, new: Enum) -> bool:
    """Whether each old number keeps its name, apart from a prefix that repeats the enum's."""

    def list_meanings(enum: Enum) -> set[tuple[int, str]]:
        prefix = to_key(enum.name.rpartition(".")[2])
        return {(value.number, to_key(value.name).removeprefix(prefix)) for value in enum.values}

    old_values, new_values = ({(value.number, value.name) for value in enum.values} for enum in (old, new))
    return old_values <= new_values or list_meanings(old) <= list_meanings(new)


def _judge_scalars(old: str, new: str) -> Harm | None:
    """Judge types with the same encoding by the values that they hold."""
    if old in _VARINTS and new in _VARINTS:
        before, after = _VARINTS[old], _VARINTS[new]
        is_wider = before[0] in after and before[-1] in after
        is_narrower = after[0] in before and after[-1] in before
        if is_wider:
            return "code" if is_narrower else "wider"
        return "narrower" if is_narrower else "bytes"
    if (old, new) in _WIDER_TYPES:
        return "wider"
    return "narrower" if (new, old) in _WIDER_TYPES else None


def _judge_labels(old: str, new: str, *, is_packed: bool) -> Harm:
    if "required" in (old, new) or ("repeated" in (old, new) and is_packed):
        return "bytes"
    if old == "repeated":
        return "narrower"
    return "wider" if new == "repeated" else "code"


def _judge_new_field(field: Field) -> Finding:
    """An option can refuse the empty value, which is what programs with the old version send."""
    if field.label == "required":
        return f"{field.name} is new and required", "refused"
    options = " ".join(f"{name} {values}" for name, values in _read_options(field.options).items())
    if _DEMAND.search(options) and "ignore" not in options and field.label != "optional" and not field.oneof:
        return f"{field.name} is new, and its options may demand a value", "unknown"
    return f"{field.name} is new", "none"


def _collect_options(declared: Message | Enum) -> Options:
    options = [*declared.options, *getattr(declared, "range_options", ())]
    for oneof in getattr(declared, "oneofs", ()):
        options += [replace(option, name=(*option.name, f"(of {oneof.name})")) for option in oneof.options]
    return options


def _compare_options(label: str, old: Options, new: Options) -> Iterator[Finding]:
    before, after = _read_options(old), _read_options(new)
    for name in list_changed_keys(before, after):
        old_value, new_value = (", ".join(values.get(name, ())) for values in (before, after))
        harm = _judge_constraint(name, old_value, new_value)
        values = f" from {old_value[:80] or 'none'} to {new_value[:80] or 'none'}" if harm != "unknown" else ""
        yield f"{label} changed in {name[:80]}{values}", harm, name


def _judge_constraint(name: str, old: str, new: str) -> Harm:
    """Judge an option of protovalidate or protoc-gen-validate."""
    match = _CONSTRAINT.fullmatch(name[:300])
    if match and {old, new} & {"", "false"}:
        return "allowed" if new in ("", "false") else "refused"
    if not match or not (match["upper"] or match["lower"]) or not re.fullmatch(r"\d{1,20} \d{1,20}", f"{old} {new}"):
        return "unknown"
    return "refused" if (int(new) < int(old)) == bool(match["upper"]) else "allowed"


def _read_options(options: Options) -> dict[str, list[str]]:
    """Return the values that no other rule reads by their full names, so that `(a) = {b: 1}` is `(a).b = 1`."""
    values: dict[str, dict[str, None]] = {}
    for option in options:
        for steps, value in _iter_block(option) if option.kind == "block" else [(option.name, option.value)]:
            is_documentation = _DOCUMENTING_OPTION.match(steps[0][:300]) or not all(map(has_effect, steps))
            if steps[0] not in _JUDGED_OPTIONS and not is_documentation:
                name = ".".join((_NEWER_NAMES.get(steps[0], steps[0]), *steps[1:]))
                values.setdefault(name.replace(".message.required", ".required"), {})[value] = None
    return {name: list(distinct) for name, distinct in values.items()}


def _iter_block(option: Option) -> Iterator[tuple[tuple[str, ...], str]]:
    steps = [*option.name, ""]
    words = _BLOCK_WORDS.findall(option.value)
    for word, following in itertools.pairwise([*words, ""]):
        if word.isidentifier() and following in (":", "{"):
            steps[-1] = word
        elif word == "{":
            yield from [(tuple(steps[:MAX_OPTION_DEPTH]), "{}")] if following == "}" else []
            steps.append("")
        elif word == "}":
            steps.pop()
        elif word not in (":", ",", ";", "[", "]"):
            yield tuple(steps[:MAX_OPTION_DEPTH]), re.sub(r"""^["']|["'] ["']|["'] ?$""", "", word)


def _compare_oneof(old: Field, new: Field, old_message: Message, new_message: Message) -> Iterator[Finding]:
    """Values are lost if fields that could be set together now exclude each other, or the reverse."""
    if old.oneof == new.oneof:
        return
    spend(len(old_message.fields) // 10)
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


def _compare_values(old: Enum, new: Enum, *, is_required: bool) -> Iterator[Finding]:
    before, after = ({value.name: value.number for value in enum.values} for enum in (old, new))
    for name, number in before.items():
        if name not in after:
            yield f"the value {name} was removed", "refused" if is_required and number not in after.values() else "code"
        elif after[name] != number:
            yield f"{name} is now {after[name]} instead of {number}", "bytes"
    yield from _compare_aliases(old, new)
    new_options = {value.name: value.options for value in new.values}
    for value in old.values:
        yield from _compare_options(value.name, value.options, new_options.get(value.name, value.options))
    if old.values and new.values and old.values[0].number != new.values[0].number:
        yield f"the first value, which is the default, is now {new.values[0].name}", "bytes"
    for name, number in after.items():
        if name not in before and any(number in numbers for numbers in old.reserved.ranges):
            yield f"{name} uses the reserved number {number}", "bytes"
        elif name not in before and is_required and number not in before.values():
            yield f"the value {name} is new, and a required field has this enum", "unreadable"
        elif name not in before:
            yield f"the value {name} is new", "none"


def _compare_aliases(old: Enum, new: Enum) -> Iterator[Finding]:
    """JSON has the first name of a number."""
    before, after = ({value.number: value.name for value in reversed(enum.values)} for enum in (old, new))
    for value in new.values:
        if before.get(value.number) == value.name != after[value.number]:
            yield f"JSON now has the alias {after[value.number]} instead of {value.name}", "code"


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
    if len(new.reserved.ranges) + len(new.reserved.names) > len(old.reserved.ranges) + len(old.reserved.names):
        yield "more numbers or names are reserved", "none"
    for name in sorted(dict(old.reserved.names).keys() - dict(new.reserved.names).keys()):
        yield f"the name {name} is no longer reserved", "code"
