"""Finds the alternatives of `oneOf` or `anyOf` that may stand for another one, without trying each of them.

A *form* is the shape of one alternative. A *tag* is a listed value of a required field, such as `"type": "card"`.
"""

from collections import Counter

from .budget import spend
from .shapes import Shape, Shapes


class Alternatives:
    """The alternatives of one side, by name, by their text, and by the field whose values tell them apart."""

    def __init__(self, forms: list[Shape], shapes: Shapes) -> None:
        self.forms = forms
        self._by_name: dict[str, list[Shape]] = {}
        self._by_tag: dict[str, list[Shape]] = {}
        self._untagged: list[Shape] = []
        tags = {(name, tag) for form in forms for name in form.required_names for tag in _list_tags(form, name, shapes)}
        counts = Counter(name for name, _ in sorted(tags))
        self._tag_name = max(counts, key=counts.__getitem__, default="")
        for form in forms:
            self._by_name.setdefault(_identify(form), []).append(form)
            own_tags = _list_tags(form, self._tag_name, shapes) if self._tag_name in form.required_names else []
            for tag in own_tags:
                self._by_tag.setdefault(tag, []).append(form)
            if not own_tags:
                self._untagged.append(form)

    def list_possible(self, writer: Shape, shapes: Shapes) -> list[Shape]:
        """Return the alternatives that a value of the writer doesn't rule out by its tag."""
        forms = self.forms
        if tags := _list_tags(writer, self._tag_name, shapes):
            forms = [*dict.fromkeys(form for tag in tags for form in self._by_tag.get(tag, ())), *self._untagged]
        spend(len(forms))
        return forms

    def list_likely(self, writer: Shape, kind: str, shapes: Shapes) -> list[Shape]:
        """Return the alternatives of this type that may be the other version of the writer."""
        if namesakes := [form for form in self._by_name.get(_identify(writer), ()) if kind in form.types]:
            return namesakes
        return [form for form in self.list_possible(writer, shapes) if kind in form.types]


def _identify(form: Shape) -> str:
    return form.name or repr(form.parts[:1])


def _list_tags(form: Shape, name: str, shapes: Shapes) -> list[str]:
    return list(shapes.build(form.properties.get(name, [])).values or ())


def measure_similarity(writer: Shape, reader: Shape) -> float:
    """Return 3 for the same schema or the same listed values, or else less than 2, by the shared properties."""
    if writer.parts[:1] == reader.parts[:1] or (writer.values and writer.values == reader.values):
        return 3
    names = writer.properties.keys() | reader.properties.keys()
    spend(len(names))
    equal = sum(writer.properties.get(name) == reader.properties.get(name) for name in names)
    shared = len(writer.properties.keys() & reader.properties.keys())
    return (equal + shared) / (len(names) + 1)


def may_overlap(alternatives: list[Shape]) -> bool:
    if any("discriminator" in form.keywords for form in alternatives):
        return False
    kinds = [kind for form in alternatives for kind in form.types - {"null"}]
    return len(kinds) > len(set(kinds))


def may_match(writer: Shape, reader: Shape, writers: Shapes, readers: Shapes) -> bool:
    """Whether a value with only the writer's own fields may be valid for the reader."""
    if not _may_share_values(writer, reader):
        return False
    if "object" not in writer.types & reader.types:
        return True
    is_closed = False in reader.get_all("additionalProperties")
    if is_closed and not writer.required_names <= reader.properties.keys():
        return False
    return reader.required_names <= writer.required_names | writer.properties.keys() and all(
        _may_share_values(
            writers.build(writer.properties.get(name, [])), readers.build(reader.properties.get(name, []))
        )
        for name in writer.required_names | reader.required_names
    )


def _may_share_values(first: Shape, second: Shape) -> bool:
    if first.values is not None and second.values is not None:
        return not first.values.keys().isdisjoint(second.values)
    return bool(first.implied_types & second.implied_types - {"null"})
