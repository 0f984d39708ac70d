"""Intentional bugs, each in a copy of the source. The tests named with a bug must fail.

If a test suite passes with one of these bugs, it wouldn't notice if someone made the same mistake.
"""

import json
import os
import re
import select
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest

from server.launching.processes import Process, kill_group, wrap_to_exit_with_parent
from server.places import PROJECT
from tests.programs import skip_without
from tests.registry.dead_letters.brokers.servers import RABBITMQ

pytestmark = pytest.mark.faults

COPIED = (
    *("registry", "console", "api", "server", "sdk", "tests", "templates", "static", "requirements"),
    *("manage.py", "pyproject.toml"),
)
SDK, SDK_TESTS = "sdk/python/src/integration_registry", "sdk/python/tests"
REDRIVES, LEASE_TESTS = "tests/registry/dead_letters/redrives", "tests/registry/dead_letters/test_consuming.py"
TOO_LONG_S = 300
IGNORED_WARNINGS = ("-W", "ignore::pytest.PytestAssertRewriteWarning")
"""Hides the warning that plugins were imported before pytest could rewrite their assertions, which doesn't
matter here.
"""


@dataclass(frozen=True)
class Bug:
    """A text that is replaced everywhere in one file, and the tests that must fail as a result."""

    file: str
    right: str
    wrong: str
    noticed_by: tuple[str, ...]
    races: int = 40
    needs: Path | None = None
    """A program that has to be installed for these tests."""


BUGS = {
    "a missing row lock": Bug(
        "registry/models/locks.py",
        ".select_for_update(no_key=True)",
        "",
        ("tests/faults/test_races.py::test_concurrent_final_signatures_approve_once",),
    ),
    "separation of duties by the submitter alone": Bug(
        "registry/access/permissions/signing.py",
        "if contributions.filter(person=self.person).exists():",
        "if False:",
        ("tests/registry/review/test_reviews.py::test_contributor_since_the_last_approval_cannot_approve",),
    ),
    "the audit outside the transaction": Bug(
        "registry/audit/events.py",
        "    event.save(force_insert=True)\n",
        "    from django.db import transaction\n\n    transaction.on_commit(lambda: event.save(force_insert=True))\n",
        ("tests/registry/review/test_reviews.py::test_the_fifth_signature_approves_and_releases_everywhere",),
    ),
    "a signature on another text than the one shown": Bug(
        "registry/review/reviews.py",
        "    if seen_hash != review.content_hash:\n",
        "    if False:\n",
        ("tests/registry/review/test_reviews.py::test_a_signature_is_bound_to_the_text_that_was_seen",),
    ),
    "a role taken away while its holder signs": Bug(
        "registry/review/reviews.py",
        "    by = locks.lock_signer(by)\n",
        "",
        ("tests/faults/test_races.py::test_signature_racing_role_removal_comes_first_or_is_refused",),
        races=400,
    ),
    "a sequence as the number of a release": Bug(
        "registry/releases/plans/applying.py",
        "ReleaseCounter.objects.select_for_update().get_or_create(",
        "ReleaseCounter.objects.get_or_create(",
        ("tests/faults/test_races.py::test_concurrent_approvals_get_release_numbers_without_gaps",),
    ),
    "the template's consumer: look, act, and then remember": Bug(
        f"{SDK}/consumers/tries.py",
        """\
            transaction.store(claim)
            if claim.is_ambiguous:
                transaction.roll_back()
                transaction.begin()
                transaction.store(claim)
            if claim.is_new:
                self.stage = Stage.HANDLING
                self._refuse_awaitable(transaction.run_handler(handler))
""",
        """\
            transaction.execute(claim.build_lookup())
            if not transaction.rowcount:
                self.stage = Stage.HANDLING
                self._refuse_awaitable(transaction.run_handler(handler))
                transaction.store(claim)
""",
        ("tests/sdk/test_concurrent_events.py::test_exactly_one_concurrent_worker_processes_an_event",),
    ),
    "a redrive that takes a lost connection for a confirmation": Bug(
        "registry/dead_letters/brokers/redis_streams.py",
        "return SendOutcome(SendStatus.UNKNOWN, str(connection_error))",
        "return SendOutcome(SendStatus.CONFIRMED, str(connection_error))",
        (f"{REDRIVES}/test_crash_points.py::test_lost_confirmation_follows_the_unknown_policy[hold]",),
    ),
    "a redrive that creates a missing stream": Bug(
        "registry/dead_letters/brokers/redis_streams.py",
        '"NOMKSTREAM", ',
        "",
        (f"{REDRIVES}/test_crash_points.py::test_missing_topic_reopens_the_letter_and_pauses_the_redrive",),
    ),
    "a message sent to RabbitMQ without mandatory": Bug(
        "registry/dead_letters/brokers/rabbitmq.py",
        "mandatory=True",
        "mandatory=False",
        (
            "tests/registry/dead_letters/brokers/test_contract.py::test_sending_to_a_missing_destination_is_refused[rabbitmq-quorum]",
        ),
        needs=RABBITMQ,
    ),
    "a letter that was returned taken for another": Bug(
        "registry/dead_letters/collection/redeliveries.py",
        "twin.expected_count == message.delivered",
        "twin.expected_count is None",
        (f"{LEASE_TESTS}::test_identical_letters_survive_a_kill_between_commit_and_acknowledgement",),
        needs=RABBITMQ,
    ),
    "letters acknowledged before they are committed": Bug(
        "registry/dead_letters/collection/collecting.py",
        """\
        stored_batch = store_with_retries(reader, batch)
        is_acknowledged = batch.acknowledge()
""",
        """\
        is_acknowledged = batch.acknowledge()
        stored_batch = store_with_retries(reader, batch)
""",
        (f"{LEASE_TESTS}::test_identical_letters_survive_a_kill_before_commit",),
        needs=RABBITMQ,
    ),
    "an attempt that is committed after it was sent": Bug(
        "registry/dead_letters/redrives/sending.py",
        """\
            claims = [guard.check_value(claimed).mark_skips(skip_marks) for claimed in claim(lease, resends=resends)]
            if not claims:
                break
            results = _send_all(clients, claims, lease)
""",
        """\
            from django.db import transaction

            with transaction.atomic():
                claims = [guard.check_value(each).mark_skips(skip_marks) for each in claim(lease, resends=resends)]
                results = _send_all(clients, claims, lease)
            if not claims:
                break
""",
        (f"{REDRIVES}/test_crash_points.py::test_crash_before_sending_follows_the_unknown_policy[hold]",),
    ),
    "a redrive that goes on after another worker has it": Bug(
        "registry/dead_letters/redrives/leases.py",
        "job.fence != lease.fence or ",
        "",
        (f"{REDRIVES}/test_crash_points.py::test_a_worker_that_lost_its_redrive_claims_nothing_more",),
    ),
    "a reader that writes after its lease is over": Bug(
        "registry/dead_letters/collection/leases.py",
        "current.fence != self.fence or ",
        "",
        (
            "tests/registry/dead_letters/collection/test_collecting.py::test_reader_with_an_expired_lease_writes_nothing",
        ),
    ),
    "settings kept before they are judged": Bug(
        f"{SDK}/follower.py",
        """\
            accepted = self._judge(answer, "server", self._remote.origin)
        except KeyUnknown:
""",
        """\
            self._save(answer)
            accepted = self._judge(answer, "server", self._remote.origin)
        except KeyUnknown:
""",
        (f"{SDK_TESTS}/test_sdk_following.py",),
    ),
    "settings written in place": Bug(
        f"{SDK}/store.py",
        """temporary = self.folder / f".{path.stem}.{os.getpid()}.{threading.get_ident()}.tmp\"""",
        "temporary = path",
        (f"{SDK_TESTS}/test_sdk_store.py::test_file_survives_a_kill_during_a_write",),
    ),
    "settings that nobody signed": Bug(
        f"{SDK}/acceptance.py",
        "        public.verify(base64.b64decode(answer.signature, validate=True), answer.body)\n",
        "        assert public\n",
        (f"{SDK_TESTS}/test_sdk_acceptance.py",),
    ),
    "a payment made twice by a retry": Bug(
        f"{SDK}/calls.py",
        "    return traits.method in REPEATABLE and contract.idempotent is not False\n",
        "    return True\n",
        (f"{SDK_TESTS}/test_sdk_calls.py",),
    ),
}


class Copy:
    """A copy of the source, and the process that runs tests in it."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.log = folder / "source", folder / "log"
        for name in COPIED:
            source, target = PROJECT / name, self.folder / name
            # Keep the modification times, so that the compiled modules remain valid.
            if source.is_dir():
                shutil.copytree(source, target, ignore=shutil.ignore_patterns("node_modules", "jars"))
            else:
                shutil.copy2(source, target)
        self.runner = self.launch()

    def launch(self) -> Process:
        excluded_prefixes = ("PYTEST_", "PYTHONDONTWRITEBYTECODE")
        return subprocess.Popen(
            wrap_to_exit_with_parent([sys.executable, "-m", "tests.planted.nested"], signal.SIGTERM),
            cwd=self.folder,
            env={name: value for name, value in os.environ.items() if not name.startswith(excluded_prefixes)},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            start_new_session=True,
        )

    @contextmanager
    def plant(self, bug: Bug) -> Iterator[None]:
        """Apply this bug until the block ends."""
        file = self.folder / bug.file
        text, before = file.read_text(encoding="utf-8"), file.stat()
        assert bug.right in text, f"{bug.file} no longer holds what this bug replaces"
        file.write_text(text.replace(bug.right, bug.wrong), encoding="utf-8")
        try:
            yield
        finally:
            file.write_text(text, encoding="utf-8")
            os.utime(file, ns=(before.st_atime_ns, before.st_mtime_ns))

    def test(self, *names: str, **environment: str) -> tuple[int, str]:
        """Run these tests. Return pytest's exit code and output."""
        stdin, stdout = self.runner.stdin, self.runner.stdout
        assert stdin and stdout
        arguments = [
            "-q",
            "-x",
            "-p",
            "no:cacheprovider",
            "-p",
            "no:xdist",
            "-p",
            "no:anyio",
            "-p",
            "no:pytest_cov",
            "--tb=line",
            *IGNORED_WARNINGS,
            *names,
        ]
        job = {"log": str(self.log), "arguments": arguments, "environment": environment}
        stdin.write(json.dumps(job).encode() + b"\n")
        stdin.flush()
        if not select.select([stdout], [], [], TOO_LONG_S)[0]:
            self.close()
            self.runner = self.launch()
            pytest.fail(f"It still ran after {TOO_LONG_S} s:\n{self.log.read_text()[-3_000:]}")
        return int(stdout.readline()), self.log.read_text()

    def close(self) -> None:
        kill_group(self.runner.pid)
        self.runner.communicate()


@pytest.fixture(scope="module")
def copy(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Copy]:
    with closing(Copy(tmp_path_factory.mktemp("planted"))) as source_copy:
        yield source_copy


@pytest.mark.parametrize("bug", BUGS.values(), ids=BUGS)
def test_a_planted_bug_is_noticed(bug: Bug, copy: Copy) -> None:
    if bug.needs and not bug.needs.exists():
        skip_without(bug.needs.name)
    with copy.plant(bug):
        code, output = copy.test(*bug.noticed_by, RACES=str(bug.races))
    assert code == 1, output[-3_000:]
    assert re.search(r"\b1 failed\b", output), output[-3_000:]
