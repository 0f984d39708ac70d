"""An example that only gains fields is told apart, because some reviews accepted that as harmless."""

import pytest

from registry.design.diff.examples import has_only_gained_fields


@pytest.mark.parametrize(
    ("new_example", "is_extended"),
    [
        ('{"id": 2, "fee": {"cents": 1}, "lines": [{"sku": "a"}, {"sku": "b", "count": 1}]}', True),
        ('{"id": "1", "fee": 1, "lines": [{"sku": "a"}]}', False),
        ('{"key": 1, "lines": [{"sku": "a"}]}', False),
        ('{"id": 1, "lines": [{"sku": "a"}, {"count": 1}]}', False),
        ("not JSON", False),
        (None, False),
    ],
)
def test_an_example_is_only_extended_if_it_loses_nothing(new_example, is_extended):
    assert has_only_gained_fields('{"id": 1, "lines": [{"sku": "a"}]}', new_example) == is_extended
