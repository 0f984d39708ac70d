"""A design with a real stream of dead letters."""

from collections.abc import Iterator
from typing import Any

import pytest

from tests.registry.dead_letters.redrives import redriving
from tests.registry.dead_letters.redrives.redriving import Stream


@pytest.fixture
def stream() -> Iterator[Stream]:
    redis_stream = redriving.create_stream()
    yield redis_stream
    redis_stream.client.delete(redis_stream.name, f"{redis_stream.name}.dead")
    redis_stream.client.close()


@pytest.fixture
def design_document(stream: Stream) -> dict[str, Any]:
    return redriving.build_document(stream.name)
