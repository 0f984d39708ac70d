"""The reference of .proto files: methods, messages and enums."""

from collections.abc import Iterator

from registry.design.definitions.proto import Enum, Message, ProtoFile

from .entries import Entry, Row


def iter_entries(files: list[ProtoFile]) -> Iterator[Entry]:
    types: dict[str, Message | Enum] = {
        _qualify(file.package, message.name): message for file in files for message in file.walk()
    }
    types |= {_qualify(file.package, enum.name): enum for file in files for enum in file.iter_enums()}

    def resolve_link(name: str, scope: str) -> str:
        steps = [] if name.startswith(".") else scope.split(".")
        candidates = (_qualify(".".join(steps[:depth]), name) for depth in range(len(steps), -1, -1))
        return next((candidate for candidate in candidates if candidate in types), "")

    for file in files:
        for service in file.services:
            for method in service.methods:
                rows = [
                    Row(side, f"stream {name}" if streams else name, link=resolve_link(name, file.package))
                    for side, name, streams in (
                        ("request", method.request, method.request_streams),
                        ("response", method.response, method.response_streams),
                    )
                ]
                yield Entry("Method", f"{service.name}/{method.name}", text=method.doc, tables={"Messages": rows})
    for name, declared in types.items():
        if isinstance(declared, Enum):
            rows = [Row(f"{value.name} = {value.number}", text=value.doc) for value in declared.values]
            yield Entry("Enum", name, text=declared.doc, tables={"Values": rows})
            continue
        rows = [
            Row(
                f"{field.name} = {field.number}",
                field.labeled_type,
                field.doc,
                field.label == "required",
                resolve_link(field.type, name),
            )
            for field in declared.fields
        ]
        yield Entry("Message", name, text=declared.doc, tables={"Fields": rows})


def _qualify(package: str, name: str) -> str:
    return f"{package}.{name}".lstrip(".")
