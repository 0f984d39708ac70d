"""Which commands of the manual can be checked."""

from tests.docs import commands
from tests.docs.blocks import split_commands


def has_checks(block):
    return block.is_shell and any(commands.list_checks(words) for words in split_commands(block.script))
