"""`python -m tests.faults.redrive` redrives messages while it kills each process involved, and checks that none is lost
or duplicated.
"""

import argparse
import itertools
import json
import shutil
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

from server.places import PROJECT
from tests.faults import crew
from tests.faults.redrive import stand
from tests.faults.redrive.world import WORLDS

# The SDK is a separate package. Use its source, because it isn't installed here.
sys.path.append(str(PROJECT / "sdk" / "python" / "src"))
KILLS = ("worker_kills", "postgres_kills", "broker_kills")


def main() -> int:
    args = read_arguments()
    folder = Path(tempfile.mkdtemp(prefix="registry-trial-"))
    failed = 0
    with ExitStack() as stack:
        if not args.keep:
            stack.callback(shutil.rmtree, folder, ignore_errors=True)
        place = stack.enter_context(run_stand(folder, args.lease))
        seeds = range(args.seed, args.seed + args.seeds)
        for broker, policy, seed in itertools.product(args.broker, args.policy, seeds):
            failed += run_trial(place, broker, policy, seed, args)
        if surprises := place.list_unexpected_errors():
            print("\n".join(surprises))
            failed += 1
    return 1 if failed else 0


@contextmanager
def run_stand(folder: Path, lease_s: int) -> Iterator[stand.Stand]:
    """Start PostgreSQL with a registry, and configure Django in this process and in the one that workers are forked
    from.
    """
    place = stand.Stand(folder, lease_s=lease_s)
    try:
        place.start()
        crew.prepare("tests.faults.redrive.work", log=place.log)
        import django

        django.setup()
        stand.seed_registry()
        yield place
    finally:
        place.rabbitmq.stop()
        place.postgres.stop()


def run_trial(place: stand.Stand, broker: str, policy: str, seed: int, args: argparse.Namespace) -> bool:
    """Run one trial with its own queues, and print the result as a line of JSON. Return whether a guarantee
    was broken.
    """
    from tests.faults.redrive.trial import Trial, TrialConfig, TrialResult

    name = f"{broker}-{policy}-{seed}"
    folder = place.folder / name
    folder.mkdir()
    world = WORLDS[broker](folder, place.rabbitmq)
    try:
        world.start()
        world.fill(args.letters, args.twins)
        counts = {option: getattr(args, option) for option in ("letters", "twins", *KILLS)}
        config = TrialConfig(policy=policy, seed=seed, **counts)
        say = (lambda text: None) if args.quiet else Progress(name)
        outcome = Trial(place, world, stand.create_source(world, policy, name), config, say, TrialResult(config)).run()
    finally:
        world.stop()
    broken = outcome.find_broken_guarantees()
    print(json.dumps({"broker": broker, "broken": broken, **outcome.summarize()}), flush=True)
    return bool(broken)


@dataclass
class Progress:
    """Prints the progress, at most once per second."""

    name: str
    printed_at: float = 0

    def __call__(self, text: str) -> None:
        if time.monotonic() - self.printed_at > 1:
            print(f"{self.name}: {text}", file=sys.stderr, flush=True)
            self.printed_at = time.monotonic()


def read_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m tests.faults.redrive", description=__doc__)
    parser.add_argument("--broker", nargs="+", choices=WORLDS, default=["quorum", "stream"])
    parser.add_argument("--policy", nargs="+", choices=("resend", "hold"), default=["resend"])
    parser.add_argument("--letters", type=int, default=10_000)
    parser.add_argument("--twins", type=int, default=100, help="equal letters without an id, besides")
    parser.add_argument("--seeds", type=int, default=5, help="how many trials of each")
    parser.add_argument("--seed", type=int, default=1, help="the first of them")
    parser.add_argument("--worker-kills", type=int, default=200)
    parser.add_argument("--postgres-kills", type=int, default=10)
    parser.add_argument("--broker-kills", type=int, default=10)
    parser.add_argument("--lease", type=int, default=6, help="seconds a worker may be silent")
    parser.add_argument("--keep", action="store_true", help="leave logs and data in the temporary folder")
    parser.add_argument("--quiet", action="store_true", help="tell only what was found")
    return parser.parse_args()


if __name__ == "__main__":
    sys.exit(main())
