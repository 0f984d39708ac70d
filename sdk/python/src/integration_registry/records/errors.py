"""Why a command ends early, with its exit code."""


class Failure(Exception):
    """A file can't be used, or the registry refuses the change."""

    exit_code = 1


class WrongUsage(Failure):
    """The command is wrong."""

    exit_code = 2


class Unreachable(Failure):
    """There is no answer from a registry, or it refuses the token."""

    exit_code = 3
