"""The temporary tokens of the demo's clients."""

from argparse import Namespace

import pytest

from registry.models import Person, Token
from server.demo import clients
from server.launching.processes import StartError


@pytest.mark.usefixtures("catalog")
@pytest.mark.parametrize("system", ["", "no-such-system"])
def test_an_empty_or_unknown_system_gets_no_token(ann: Person, system: str) -> None:
    Person.objects.filter(pk=ann.pk).update(is_superuser=True)
    options = Namespace(token=None, system=system, environment="local")
    with pytest.raises(StartError, match="No token can be issued here"), clients.provide_token(options):
        pass
    assert not Token.objects.exists()
