"""Slugs are derived from names as users would write them in plain ASCII letters."""

import unicodedata

import pytest

from registry.importers import read
from registry.importers.coercion import to_kebab_case, to_slug
from registry.support import names


@pytest.mark.parametrize(
    ("title", "name"),
    [
        ("Füllstände Köln", "fullstande-koln"),
        ("Große Straße", "grosse-strasse"),
        ("Søren på Łódź", "soren-pa-lodz"),
        ("Þór's Æther", "thor-s-aether"),
        ("Заказы и платежи", "zakazy-i-platezhi"),
        ("Web/Shop → Ordrer", "web-shop-to-ordrer"),
        ("\uff21\uff30\uff29 \ufb01les", "api-files"),
        ("在庫サービス API", ""),
        ("→ …", "to"),
        ("…", ""),
    ],
)
def test_slug_is_transliterated_or_empty(title: str, name: str) -> None:
    assert names.slugify(title) == name
    assert names.derive_slug(title) == name or not name
    assert names.slugify(unicodedata.normalize("NFD", title)) == name


def test_imports_and_forms_produce_the_same_slugs() -> None:
    for title in ("Füllstände Köln", "Große Straße", "Заказы и платежи"):
        for form in ("NFC", "NFD"):
            assert to_slug(unicodedata.normalize(form, title)) == names.derive_slug(title)
    assert (
        to_kebab_case("préparerTournée")
        == to_kebab_case(unicodedata.normalize("NFD", "préparerTournée"))
        == "preparer-tournee"
    )
    assert to_slug("在庫") is None


def test_imported_names_are_transliterated() -> None:
    paths = "paths: {/a: {get: {operationId: préparerTournée, responses: {}}}}"
    imported = read(f"openapi: 3.0.3\ninfo: {{title: Füllstände Köln}}\n{paths}")
    [contract] = imported.document["contracts"]
    assert (contract["name"], contract["operations"][0]["name"]) == ("fullstande-koln", "preparer-tournee")
