"""`python -m server` is the command `integration-registry` in a checkout."""

import sys

from server import cli

if __name__ == "__main__":
    sys.exit(cli.main(sys.argv[1:]))
