"""The entry to the command `integration-registry`, which is `python -m server` in a checkout."""

import sys

from server.platforms import require_usable_system
lazy from server import cli  # It imports modules that Windows doesn't have.


def main() -> int:
    require_usable_system()
    return cli.main(sys.argv[1:])


if __name__ == "__main__":
    sys.exit(main())
