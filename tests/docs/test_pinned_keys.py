"""The manual's command gives the public key that the registry will have after a rotation."""

import shlex
import subprocess
import sys

import pytest

from registry.support import signing
from tests.docs.blocks import find_block


@pytest.mark.slow
def test_the_command_prints_the_id_and_the_public_key(settings):
    settings.SIGNING_KEY, settings.RETIRED_PUBLIC_KEYS = "5a" * 32, []
    _, *arguments = shlex.split(find_block("operate/back-up.md", "Ed25519").text)
    printed = subprocess.check_output([sys.executable, *arguments], input=settings.SIGNING_KEY, text=True)
    assert [tuple(printed.split())] == list(signing.export_public_keys().items())
