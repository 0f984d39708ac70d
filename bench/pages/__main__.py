"""python -m bench.pages: fills registries of growing size, measures every page on each, and says what grew."""

import argparse
import sys
from contextlib import ExitStack

from bench.servers import servers

SIZES = (1_000, 10_000, 100_000)


def main() -> int:
    asked = read_arguments()
    with ExitStack() as stack:
        where = stack.enter_context(servers())
        import django

        django.setup()
        from bench.pages import run

        return run.run(asked.sizes, rounds=asked.rounds, keep=asked.keep, write=asked.write, where=where)


def read_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m bench.pages", description=__doc__)
    parser.add_argument("--sizes", type=int, nargs="+", default=SIZES, help="integrations, in growing order")
    parser.add_argument("--rounds", type=int, default=15, help="how often each page is opened at each size")
    parser.add_argument("--keep", action="store_true", help="leave the databases there, and use those that are there")
    parser.add_argument("--write", action="store_true", help="write the results to bench/results.md")
    return parser.parse_args()


if __name__ == "__main__":
    sys.exit(main())
