"""`sync-alerts` beside an operator who edits the same file, and beside servers that read another one."""

import itertools
import sys
import textwrap
from contextlib import contextmanager
from types import SimpleNamespace
from unittest import mock

import httpx
import pytest
import yaml
from integration_registry.alert_sync import command
from integration_registry.alert_sync.installing import Server
from integration_registry.alert_sync.merging import Merger

from tests.monitoring.alerting import versions
from tests.monitoring.alerting.servers import OWN_FILE
from tests.monitoring.alerting.versions import Design

pytestmark = [pytest.mark.faults, pytest.mark.long("monitoring")]
EDITED_FILE = f"{OWN_FILE}  - name: night-shift\n"
FILE_EVENTS = {("c_call", "open"), ("c_call", "replace"), ("c_call", "unlink"), ("c_return", "read")}


def save_in_place(file):
    file.write_text(EDITED_FILE)


def save_by_renaming(file):
    save_in_place(file.with_suffix(".swp"))
    file.with_suffix(".swp").replace(file)


@contextmanager
def save_at(moment, save, file):
    """Save before or after the command's nth access to any file. Yields a list that says whether that came."""
    moments, saves = itertools.count(), []

    def watch(frame, event, function):
        is_access = "pathlib" in frame.f_code.co_filename and (event, getattr(function, "__name__", "")) in FILE_EVENTS
        if is_access and next(moments) == moment:
            sys.setprofile(None)
            saves.append(save(file))

    sys.setprofile(watch)
    try:
        yield saves
    finally:
        sys.setprofile(None)


def read_loaded_routes(monitoring):
    return httpx.get(f"{monitoring.urls['alertmanager']}/api/v2/status").json()["config"]["original"]


@pytest.mark.long("telemetry")
@pytest.mark.parametrize("save", [save_in_place, save_by_renaming])
@pytest.mark.parametrize("options", [[], ["--reload-prometheus=false"]], ids=["loaded", "restored"])
def test_an_edit_survives_at_every_moment_of_a_pass(monitoring, save, options):
    losses = []
    for moment in itertools.count():
        monitoring.routes_file.write_text(OWN_FILE)
        with save_at(moment, save, monitoring.routes_file) as saves:
            monitoring.sync(*options)
        if not saves:
            break
        if "night-shift" not in monitoring.routes_file.read_text():
            losses.append(moment)
    assert moment > 10
    assert not losses, f"{len(losses)} of {moment} edits were lost"
    assert not list(monitoring.folder.glob("*.yml.*"))


def test_edits_are_merged_and_an_idle_pass_merges_nothing(monitoring, monkeypatch, capsys):
    with save_at(8, save_by_renaming, monitoring.routes_file):
        assert monitoring.sync() == 0
    assert "night-shift" in read_loaded_routes(monitoring) and "checkout" in read_loaded_routes(monitoring)

    with monitoring.routes_file.open("a") as file:
        file.write("  - name: not-reloaded\n")
    assert monitoring.sync() == 0
    assert "doesn't confirm" in capsys.readouterr().out and "not-reloaded" not in read_loaded_routes(monitoring)

    merge_counts = []

    def pause(seconds):
        merge_counts.append(merge.call_count)
        if len(merge_counts) == 2:
            monitoring.find_secret("checkout").write_text("http://127.0.0.1:9/rotated")
        if len(merge_counts) == 4:
            raise KeyboardInterrupt

    monkeypatch.setattr(command, "time", SimpleNamespace(sleep=pause))
    with mock.patch.object(Merger, "merge", autospec=True, side_effect=Merger.merge) as merge:
        monitoring.sync("--every=30")
    assert merge_counts == [1, 1, 2, 2]
    assert capsys.readouterr().out.count("doesn't confirm") == 1


def test_a_file_that_is_mounted_alone_is_never_up_to_date(monitoring, ann, sign, capsys):
    assert monitoring.sync() == 0
    # Like a mount, a hard link keeps the old content when the other name is replaced.
    options = []
    for option, file in (("alertmanager", monitoring.routes_file), ("rules", monitoring.rules_file)):
        file.with_suffix(".host").hardlink_to(file)
        options.append(f"--{option}-file={file.with_suffix('.host')}")
    versions.approve(Design("platform", "platform").build_document(), ann, sign)
    for _ in range(2):
        assert monitoring.sync(*options) == 1
        output = capsys.readouterr()
        assert "up to date" not in output.out and output.err.count("mount its folder") == 2
    assert "platform" not in read_loaded_routes(monitoring)


@pytest.mark.long("telemetry")
def test_a_pass_that_was_interrupted_before_its_reload_is_finished_or_undone(monitoring):
    for options, exit_code in ((["--reload-alertmanager=false"], 1), ([], 0)):
        with mock.patch.object(Server, "reload", side_effect=KeyboardInterrupt):
            monitoring.sync()
        assert monitoring.sync(*options) == exit_code
        assert (monitoring.routes_file.read_text() == OWN_FILE) == bool(exit_code)
    assert "checkout" in read_loaded_routes(monitoring)
    assert not list(monitoring.folder.glob("*.yml.*"))


@pytest.mark.parametrize(
    "own_text",
    [
        OWN_FILE,
        OWN_FILE.replace("\n", "\r\n"),
        OWN_FILE.rstrip(),
        textwrap.indent(OWN_FILE, "  "),
        "---\nroute:\n    receiver:   ours\n\n# People\nreceivers:\n-   name: ours\n\n# The end\n",
        "receivers:\n- &a\n  name: ours\n- {<<: *a, name: b}\nroute:\n  routes:\n   - receiver: b\n  receiver: ours\n",
        "route:\n   receiver: ours\n   routes: []\nreceivers:\n- name: 'ours'\ntemplates: [ a ]\n",
        "route:\n   routes:  # none yet\n   receiver: ours\nreceivers:\n- name: ours\n",
    ],
    ids=range(8),
)
def test_the_operators_lines_stay_as_they_were_typed(tmp_path, own_text):
    text = own_text
    for name in ("first", "second"):
        route = {"matchers": ['integration!=""'], "receiver": "unrouted", "routes": [{"receiver": name}]}
        fetched = {"route": {"routes": [route]}, "receivers": [{"name": name}, {"name": "unrouted"}]}
        text = Merger(tmp_path, None, has_url_files=True).merge(text, yaml.safe_dump(fetched))
        lines = iter(text.split("\n"))
        assert all(line in lines for line in own_text.replace(" []", "").split("\n")), text
        assert yaml.safe_load(text)["route"]["routes"][0] == route
    assert "first" not in text


def test_a_file_in_json_is_written_anew(tmp_path):
    own_text = '{"route": {"receiver": "a"}, "receivers": [{"name": "a"}]}'
    text = Merger(tmp_path, None, has_url_files=True).merge(own_text, "route: {routes: []}\nreceivers: [name: b]")
    assert yaml.safe_load(text)["receivers"] == [{"name": "a"}, {"name": "b"}]


@pytest.mark.parametrize("has_url_files", [True, False])
def test_a_generated_receiver_follows_its_secret_also_if_an_own_route_uses_it(tmp_path, has_url_files):
    name, secret = "webhook: on-call", tmp_path / "webhook-on-call"
    route = {"matchers": ['integration!=""'], "receiver": "unrouted", "routes": [{"receiver": name}]}
    receivers = [{"name": "unrouted"}, {"name": name, "webhook_configs": [{"url_file": secret.name}]}]
    fetched = yaml.safe_dump({"route": {"routes": [route]}, "receivers": receivers})
    text = yaml.safe_dump({"route": {"receiver": name}, "receivers": [{"name": name}]})
    for url in ("http://127.0.0.1/old", "http://127.0.0.1/new"):
        secret.write_text(url)
        text = Merger(tmp_path, None, has_url_files).merge(text, fetched)
        [config] = yaml.safe_load(text)["receivers"][0]["webhook_configs"]
        assert config == ({"url_file": str(secret)} if has_url_files else {"url": url})

    configuration = yaml.safe_load(text)
    configuration["receivers"][0]["webhook_configs"][0]["max_alerts"] = 5
    edited = yaml.safe_dump(configuration)
    assert Merger(tmp_path, None, has_url_files).merge(edited, fetched) == edited
