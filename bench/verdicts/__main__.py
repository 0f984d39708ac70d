"""Compares the registry's verdicts with those of other tools, or times the comparison of two files."""

import argparse
import sys
import time
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path

from registry import importers
from registry.design import compatibility
from registry.design.record.findings import InvalidRecord

from .examples import measure_examples
from .growth import measure_growth
from .histories import HISTORIES
from .peers import PEERS, Pair
from .policies import find_policy

COLUMNS = ("breaking", "missed", "harmless", "flagged", "not compared", "other policy")
MAX_TIME_RATIO = 2


def classify(pair: Pair) -> tuple[str, str]:
    """Return the column of a disagreement, or "", and the details."""
    try:
        effects = pair.judge()
    except InvalidRecord as error:
        return "not compared", error.problems[0].message
    verdict = compatibility.find_worst(effects)
    details = " ".join(str(effect) for effect in effects if effect.verdict == verdict)
    if verdict == "not_compared":
        return "not compared", details
    if (verdict == "breaking") == pair.is_breaking:
        return "", ""
    if policy := find_policy(pair, effects):
        return "other policy", policy
    return "missed" if pair.is_breaking else "flagged", f"{' '.join(pair.reasons)} / {details}"


def measure_verdicts(folder: Path, sources: Iterable[tuple[str, str, Callable[[Path], Iterator[Pair]]]]) -> bool:
    total, policies = Counter[str](), Counter[str]()
    print(f"| format, peer | {' | '.join(COLUMNS)} |\n|{'---|' * (len(COLUMNS) + 1)}")
    for title, repository, read in sources:
        if not (folder / repository).exists():
            print(f"not measured: {title}, because {repository} is missing", file=sys.stderr)
            continue
        counts = Counter[str]()
        for pair in read(folder / repository):
            column, details = classify(pair)
            counts[column] += 1
            if column == "other policy":
                policies[details] += 1
                print(f"{column}: {pair.name[:200]}: {details}", file=sys.stderr)
                continue
            counts["breaking" if pair.is_breaking else "harmless"] += 1
            if column:
                print(f"{column}: {pair.name[:200]}: {details[:400]}", file=sys.stderr)
        print(f"| {title} | {' | '.join(str(counts[column]) for column in COLUMNS)} |")
        total += counts
    print(f"| all | {' | '.join(str(total[column]) for column in COLUMNS)} |\n")
    print(*(f"{count} {policy}" for policy, count in policies.most_common()), sep="\n")
    return (
        total["missed"] <= 0.01 * total["breaking"]
        and total["flagged"] <= 0.02 * total["harmless"]
        and total["not compared"] <= 0.05 * (total["breaking"] + total["harmless"])
    )


def measure_time(paths: list[Path]) -> bool:
    start = time.process_time()
    imports = [importers.read_folder(importers.Folder({path.name: path.read_bytes()})) for path in paths]
    reading = time.process_time() - start
    effects = compatibility.compare(*(imported.build_api().interface for imported in imports if imported.build_api))
    comparing = time.process_time() - start - reading
    print(f"reading both {reading:.2f} s, comparing {comparing:.2f} s, ratio {comparing / reading:.2f}")
    print(dict(Counter(effect.verdict for effect in effects)))
    return comparing <= MAX_TIME_RATIO * reading


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m bench.verdicts", description=__doc__)
    source = parser.add_mutually_exclusive_group(required=True)
    source.add_argument("folder", nargs="?", type=Path, help="contains the peers' repositories")
    source.add_argument("--history", type=Path, metavar="FOLDER", help="contains the repositories of public APIs")
    source.add_argument("--time", nargs=2, type=Path, metavar=("OLD", "NEW"))
    source.add_argument("--examples", type=Path, metavar="FOLDER", help="count the examples on the same histories")
    source.add_argument("--growth", action="store_true", help="compare generated descriptions of two sizes")
    args = parser.parse_args()
    if args.growth:
        return int(not measure_growth())
    if args.examples:
        return int(not measure_examples(args.examples))
    if args.time:
        return int(not measure_time(args.time))
    histories = [(history.title, history.repository, history.read) for history in HISTORIES]
    return int(not measure_verdicts(args.history or args.folder, histories if args.history else PEERS))


if __name__ == "__main__":
    sys.exit(main())
