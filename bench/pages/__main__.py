"""python -m bench.pages: fills registries of growing size, measures every page on each, and says what grew."""

import argparse
import sys
from contextlib import ExitStack

from bench.servers import run_servers

SIZES = (1_000, 10_000, 100_000)


def main() -> int:
    options = read_arguments()
    with ExitStack() as stack:
        server_note = stack.enter_context(run_servers())
        import django

        django.setup()
        from bench.pages import run

        return run.run(
            options.sizes,
            rounds=options.rounds,
            keep=options.keep,
            server_note=server_note,
            only=options.only,
        )


def read_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m bench.pages", description=__doc__)
    parser.add_argument("--sizes", type=int, nargs="+", default=SIZES, help="integrations, in growing order")
    parser.add_argument("--rounds", type=int, default=15, help="how often each page is opened at each size")
    parser.add_argument("--keep", action="store_true", help="leave the databases there, and use those that are there")
    parser.add_argument("--only", default="", help="open only the pages whose names match this regular expression")
    return parser.parse_args()


if __name__ == "__main__":
    sys.exit(main())
