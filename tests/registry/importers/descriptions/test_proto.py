"""Import of a .proto source as a gRPC contract. The parser is tested in tests/registry/design/definitions."""

import pytest

from registry.design.record.findings import InvalidRecord
from registry.importers import read

from ..corpus import import_sample, list_left_out, read_sample


def test_a_contract_has_one_operation_for_each_rpc() -> None:
    parsed = import_sample("stock.proto")
    [contract] = parsed.document["contracts"]
    assert contract["definition"]["proto"] == read_sample("stock.proto").strip()
    assert contract["operations"] == [
        {"name": "get-item", "path": "/stock.v1.Stock/GetItem", "summary": "Look one item up."},
        {
            "name": "watch-items",
            "path": "/stock.v1.Stock/WatchItems",
            "summary": "WatchItems(stream ItemRequest) → stream Item",
        },
        {"name": "price", "path": "/stock.v1.Stock/Price", "summary": "Price(ItemRequest) → Money"},
    ]
    assert list_left_out(parsed) == [
        (5, "Refers to another file, which is not imported."),
        (15, "Money is not declared in this file."),
    ]


def test_syntax_errors_have_line_and_column() -> None:
    with pytest.raises(InvalidRecord) as caught:
        read("service A {\n  rpc B (C) return (D);\n}", "a.proto")
    [problem] = caught.value.problems
    assert problem.message == "line 2, column 13: expected returns, found “return”"
    assert problem.fix == "Write returns there."
