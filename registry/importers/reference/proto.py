"""The reference of .proto files: methods, messages and enums."""

from collections.abc import Iterator

from ...definitions.proto import Enum, Message, ProtoFile
from .entries import Entry, Row

__all__ = ["entries"]


def entries(files: list[ProtoFile]) -> Iterator[Entry]:
    types: dict[str, Message | Enum] = {_full(file.package, each.name): each for file in files for each in file.walk()}
    types |= {_full(file.package, each.name): each for file in files for each in file.all_enums()}

    def link(name: str, scope: str) -> str:
        steps = [] if name.startswith(".") else scope.split(".")
        tried = (_full(".".join(steps[:depth]), name) for depth in range(len(steps), -1, -1))
        return next((each for each in tried if each in types), "")

    for file in files:
        for service in file.services:
            for method in service.methods:
                rows = [
                    Row(side, f"stream {name}" if streams else name, link=link(name, file.package))
                    for side, name, streams in (
                        ("request", method.request, method.request_streams),
                        ("response", method.response, method.response_streams),
                    )
                ]
                yield Entry("Method", f"{service.name}/{method.name}", text=method.doc, tables={"Messages": rows})
    for name, declared in types.items():
        if isinstance(declared, Enum):
            rows = [Row(f"{each.name} = {each.number}", text=each.doc) for each in declared.values]
            yield Entry("Enum", name, text=declared.doc, tables={"Values": rows})
            continue
        rows = [
            Row(
                f"{each.name} = {each.number}",
                each.shown_type,
                each.doc,
                each.label == "required",
                link(each.type, name),
            )
            for each in declared.fields
        ]
        yield Entry("Message", name, text=declared.doc, tables={"Fields": rows})


def _full(package: str, name: str) -> str:
    return f"{package}.{name}".lstrip(".")
