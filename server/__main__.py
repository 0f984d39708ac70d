"""The entry to the command `integration-registry`, which is `python -m server` in a checkout."""

import sys

from server.platforms import require_usable_system


def main() -> int:
    require_usable_system()
    # It imports modules that Windows doesn't have.
    from server import cli

    return cli.main(sys.argv[1:])


if __name__ == "__main__":
    sys.exit(main())
