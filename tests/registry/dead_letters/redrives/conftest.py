"""A source whose messages are sent back to a stream of the tests, and an on-call engineer."""

from collections.abc import Callable, Iterator
from typing import Any

import pytest

from registry.models import DeadLetter, DeadLetterSource, Integration, Person, RedriveJob
from tests.letters import count_imbalance
from tests.on_call import ops_on_call as ops_on_call
from tests.registry.dead_letters.redrives import redriving
from tests.registry.dead_letters.redrives.redriving import Stream


@pytest.fixture(autouse=True)
def _ledger_balances(db: None) -> Iterator[None]:
    yield
    assert count_imbalance() == 0


@pytest.fixture(autouse=True)
def in_waves(monkeypatch: pytest.MonkeyPatch) -> None:
    """Makes even the smallest redrive count as large, so that a few messages are enough to test waves."""
    monkeypatch.setattr("registry.dead_letters.redrives.route.FEW", 0)


@pytest.fixture
def stream() -> Iterator[Stream]:
    redis_stream = redriving.create_stream()
    yield redis_stream
    redis_stream.client.delete(redis_stream.name)
    redis_stream.client.close()


@pytest.fixture
def design_document(stream: Stream) -> dict[str, Any]:
    return redriving.build_document(stream.name)


@pytest.fixture
def source(approved: Integration, stream: Stream, ops_on_call: Person) -> DeadLetterSource:
    return redriving.create_source(approved, stream.name, by=ops_on_call)


@pytest.fixture
def start_redrive(source: DeadLetterSource, ops_on_call: Person) -> Callable[..., RedriveJob]:
    def begin(*dead_letters: DeadLetter, **options: Any) -> RedriveJob:
        return redriving.start_redrive(source, *dead_letters, by=ops_on_call, **options)

    return begin
