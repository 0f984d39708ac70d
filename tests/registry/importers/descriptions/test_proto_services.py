"""One .proto may declare the services of many providers."""

import pytest

from registry.design.definitions import proto
from registry.importers import Folder, ImportOptions, read, read_folder
from tests.registry.importers.descriptions.proto_samples import SHOP


@pytest.mark.parametrize("name", ["Catalog", "shop.Catalog", "/shop.Catalog/"])
def test_a_chosen_service_brings_only_its_methods_and_types(name):
    imported = read(SHOP, "a.proto", options=ImportOptions(only=(name,)))
    [contract] = imported.document["contracts"]
    source = proto.parse(contract["definition"]["proto"])
    assert [operation["path"] for operation in contract["operations"]] == ["/shop.Catalog/Get"]
    assert [service.name for service in source.services] == ["Catalog"]
    assert ([message.name for message in source.messages], source.enums[0].name) == (["Id", "Product"], "Size")
    assert imported.build_api and imported.build_api().unselected == {"/shop.Payment/Charge"}


def test_a_choice_that_matches_nothing_imports_everything_with_a_note():
    imported = read(SHOP, "a.proto", options=ImportOptions(only=("Cart",)))
    assert imported.document == read(SHOP, "a.proto").document
    assert "This file has no service Cart. The whole file is imported." in [note.text for note in imported.understood]


def test_a_choice_leaves_out_the_other_files_of_a_folder():
    yard = b'syntax = "proto3"; package yard; service Dock { rpc Get (Id) returns (Id); } message Id {}'
    imported = read_folder(Folder({"a.proto": SHOP.encode(), "b.proto": yard}), options=ImportOptions(only=("Dock",)))
    assert [contract["name"] for contract in imported.document["contracts"]] == ["dock"]
    assert [group.name for group in imported.groups] == ["Catalog", "Payment", "Dock"]
