"""Commands for design records, configuration and API descriptions that are kept in Git."""

from .arguments import add_commands
lazy from .commands import handles, run

__all__ = ["add_commands", "handles", "run"]
