"""The file on disk always contains one complete release, even if the process is killed while it writes."""

import json
import os
import signal
import subprocess
import sys
import textwrap
import time
from pathlib import Path

import pytest
from integration_registry.acceptance import Answer, judge
from integration_registry.store import Store, StoredRelease, read_stored
from sdk_contract.registry import INTEGRATION, Registry, Release

KILLS = int(os.environ.get("SIGKILLS", "50"))
"""Set SIGKILLS=500 for a longer test."""
REGISTRY = Registry()
FINGERPRINT = "0123456789abcdef"

NURSERY = """
    import json, os, sys
    from pathlib import Path
    from integration_registry.acceptance import Answer
    from integration_registry.store import Store, StoredRelease, serialize

    store = Store(Path(sys.argv[1]))
    rows = json.loads(Path(sys.argv[2]).read_text())
    contents = [serialize(StoredRelease(Answer(**row | {"body": row["body"].encode()}))) for row in rows]
    for _ in sys.stdin:
        writer = os.fork()
        while not writer:
            for content in contents:
                store.replace(store.path("orders-to-payments", sys.argv[3]), content)
        print(writer, flush=True)
        os.waitpid(writer, 0)
"""


def build_stored(release: Release, origin: str = "") -> StoredRelease:
    return StoredRelease(Answer(release.body, release.etag, release.key_id, release.signature), REGISTRY.keys, origin)


def get_stored_number(store: Store) -> int:
    stored = read_stored(store.path(INTEGRATION, FINGERPRINT))
    assert stored
    accepted = judge(stored.answer, integration=INTEGRATION, keys=REGISTRY.keys, held=None, source="last known good")
    return accepted.settings.release


def test_stored_release_is_loaded_unchanged(tmp_path: Path) -> None:
    store, release = Store(tmp_path), REGISTRY.release(3, endpoint="https://grünmarkt.example/".replace("ü", "u"))
    store.save(INTEGRATION, FINGERPRINT, build_stored(release))
    assert read_stored(store.path(INTEGRATION, FINGERPRINT)) == build_stored(release)
    assert oct(store.path(INTEGRATION, FINGERPRINT).stat().st_mode & 0o777) == "0o600"


@pytest.mark.parametrize("content", [b"", b"{", b"[]", b'{"format": 2}', b'{"format":1,"etag":1}', b"\xff" * 100])
def test_malformed_file_loads_as_none(tmp_path: Path, content: bytes) -> None:
    store = Store(tmp_path)
    store.path(INTEGRATION, FINGERPRINT).write_bytes(content)
    assert read_stored(store.path(INTEGRATION, FINGERPRINT)) is None


@pytest.mark.parametrize("name", ["../x", "a/b", "", ".", "A", "x" * 101])
def test_no_name_leads_out_of_the_folder(tmp_path: Path, name: str) -> None:
    with pytest.raises(ValueError, match="is not the name of an integration"):
        Store(tmp_path).path(name)


def test_older_release_does_not_overwrite_a_newer_file(tmp_path: Path) -> None:
    store = Store(tmp_path)
    store.save(INTEGRATION, FINGERPRINT, build_stored(REGISTRY.release(5)))
    store.save(INTEGRATION, FINGERPRINT, build_stored(REGISTRY.release(4)))
    assert get_stored_number(store) == 5
    store.save(INTEGRATION, FINGERPRINT, build_stored(REGISTRY.release(4, epoch=2)))
    assert get_stored_number(store) == 4
    store.save(INTEGRATION, FINGERPRINT, build_stored(REGISTRY.release(1), origin="https://another.example"))
    assert get_stored_number(store) == 1


def test_old_temporary_files_are_removed(tmp_path: Path) -> None:
    old, new = tmp_path / ".orders-to-payments.1.1.tmp", tmp_path / ".orders-to-payments.2.2.tmp"
    for path in (old, new):
        path.write_text("{")
    os.utime(old, (time.time() - 3_600,) * 2)
    Store(tmp_path).sweep()
    assert [path.exists() for path in (old, new)] == [False, True]


def test_a_full_disk_leaves_the_old_file_as_it_was(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    store = Store(tmp_path)
    store.save(INTEGRATION, FINGERPRINT, build_stored(REGISTRY.release(3)))

    def raise_disk_full(descriptor: int) -> None:
        raise OSError(28, "No space left on device")

    monkeypatch.setattr(os, "fsync", raise_disk_full)
    with pytest.raises(OSError, match="No space"):
        store.save(INTEGRATION, FINGERPRINT, build_stored(REGISTRY.release(4)))
    assert get_stored_number(store) == 3
    assert not list(tmp_path.glob(".*.tmp"))


@pytest.mark.long("sdks")
def test_file_survives_a_kill_during_a_write(tmp_path: Path) -> None:
    """Kills a process that only writes, again and again. After each kill the file is complete and its signature is
    valid.
    """
    folder, source = tmp_path / "kept", tmp_path / "releases.json"
    folder.mkdir()
    padding = {f"setting-{index}": "x" * 1_000 for index in range(300)}
    releases = [build_stored(REGISTRY.release(release_number, more=padding)).answer for release_number in (1, 2)]
    fields = [
        {"body": answer.body.decode(), "etag": answer.etag, "key_id": answer.key_id, "signature": answer.signature}
        for answer in releases
    ]
    source.write_text(json.dumps(fields), encoding="utf-8")
    store, seen, torn, leftovers = Store(folder), set(), 0, 0
    store.save(INTEGRATION, FINGERPRINT, build_stored(REGISTRY.release(1, more=padding)))
    command = [sys.executable, "-c", textwrap.dedent(NURSERY), str(folder), str(source), FINGERPRINT]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen(command, **pipes, text=True, env=_build_environment()) as nursery:  # type: ignore[call-overload]
        for kill in range(KILLS):
            print("another", file=nursery.stdin, flush=True)
            writer = int(nursery.stdout.readline())
            time.sleep(0.002 + (kill % 25) * 0.0007)
            os.kill(writer, signal.SIGKILL)
            time.sleep(0.005)
            leftovers += len(list(folder.glob(".*.tmp")))
            for path in folder.glob(".*.tmp"):
                path.unlink()
            try:
                seen.add(get_stored_number(store))
            except Exception:
                torn += 1
        nursery.stdin.close()
    print(f"{KILLS} kills, {leftovers} in the middle of a write, {torn} torn files")
    assert torn == 0
    assert leftovers > KILLS // 5, "the kills must meet writes"
    assert seen <= {1, 2}


def _build_environment() -> dict[str, str]:
    source = Path(sys.modules["integration_registry"].__file__ or "").parents[1]
    return os.environ | {"PYTHONPATH": str(source)}
