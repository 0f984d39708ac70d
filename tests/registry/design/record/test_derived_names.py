import pytest
from hypothesis import given
from hypothesis import strategies as st

from registry.design.record.base import is_slug
from registry.design.record.derived_names import derive_operation_name


@pytest.mark.parametrize(
    ("method", "path", "name"),
    [
        ("POST", "/refunds", "post-refunds"),
        ("GET", "/refunds/{refundId}?full=true", "get-refunds-by-refund-id"),
        ("GET", "/Rückgaben", "get-ruckgaben"),
        ("GET", "/返金", "get"),
        (None, None, "operation"),
    ],
)
def test_name_follows_from_method_and_path(method: str | None, path: str | None, name: str) -> None:
    assert derive_operation_name(method, path, ()) == name


@given(st.text(max_size=30), st.integers(1, 10))
def test_names_are_valid_and_unique(segment: str, repetitions: int) -> None:
    names: list[str] = []
    for _ in range(3):
        names.append(derive_operation_name("GET", segment * repetitions, names))
    assert len(set(names)) == 3
    assert all(map(is_slug, names))
