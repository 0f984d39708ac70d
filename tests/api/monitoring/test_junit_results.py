"""CI reports JUnit XML files with the SDK's command line."""

import os
import subprocess
import sys

import httpx
import pytest
from integration_registry.__main__ import main

from registry.importers import junit
from registry.models import ScenarioResult, to_version
from registry.monitoring import junit_reports, scenario_results
from registry.monitoring.branches import Branch
from registry.support.errors import NotAllowed
from tests import sample_data
from tests.registry.monitoring.sample_scenarios import FAILS, PAID, SCENARIOS

PASSING = '<testsuite><testcase classname="Café" name="anOrderIsPaid()"/></testsuite>'
SUITE = """
import pytest
def test_an_order_is_paid(): pass
def test_an_order_is_paid_late(): pytest.skip()
def test_rounding(): assert False
@pytest.mark.parametrize("number", [1, 0, 2])
def test_provider_returns_500(number): assert number
"""


@pytest.fixture
def design_document():
    return sample_data.build_document(testing={"scenarios": SCENARIOS})


@pytest.fixture
def run(approved, client_for, ann, monkeypatch, tmp_path):
    client = client_for(ann)

    def forward(request):
        response = client.generic(request.method, request.url.raw_path.decode(), request.content, "application/json")
        return httpx.Response(response.status_code, headers=dict(response.headers), content=response.content)

    monkeypatch.setattr(
        "integration_registry.__main__.connecting", lambda *_, **__: lambda: httpx.MockTransport(forward)
    )
    # The pipeline that runs these tests has a branch of its own.
    monkeypatch.setattr(os, "environ", {"PATH": os.environ["PATH"], "REGISTRY_TOKEN": "reg_x"})
    monkeypatch.chdir(tmp_path)
    return lambda command, *options: main([command, approved.slug, "--url", "http://testserver", *options])


@pytest.mark.long("monitoring")
@pytest.mark.programs
def test_the_file_of_a_real_run_is_reported(run, tmp_path, capsys):
    (tmp_path / "test_shop.py").write_text(SUITE)
    command = [sys.executable, "-m", "pytest", "--junitxml=report.xml"]
    subprocess.run(command, env={"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}, capture_output=True, check=False)
    assert run("report", "--junit", "report.xml") == 0
    assert capsys.readouterr().out.splitlines() == [
        "matches no scenario: test_shop: test_rounding",
        "skipped: test_shop: test_an_order_is_paid_late",
        "FAILED, and matches no scenario: test_shop: test_rounding",
        f"{PAID}: passed, version 1.0",
        f"{FAILS}: failed, version 1.0",
    ]
    assert ScenarioResult.objects.get(outcome="failed").detail == "test_shop: test_provider_returns_500[0]"


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(("codec", "name"), [("utf-8-sig", "UTF-8"), ("utf-16", "UTF-16"), ("latin-1", "ISO-8859-1")])
def test_a_large_file_is_read_in_its_encoding(run, tmp_path, codec, name):
    (tmp_path / "a.xml").write_text(f'<?xml version="1.0" encoding="{name}"?>{PASSING}' + " " * 3_000_000, codec)
    assert run("report", "--junit", "a.xml") == 0
    assert ScenarioResult.objects.get().detail == "Café: anOrderIsPaid()"


BROKEN_FILES = {
    "b.xml is not valid XML": (b"<testsuite><testcase", 1),
    "no element found": (b"", 1),
    "is not JUnit XML": (b"<coverage/>", 1),
    "declares entities": (b'<!DOCTYPE a [<!ENTITY b "c">]><testsuite/>', 1),
    "is not utf-8 text": (b"\x80", 1),
    "more than 200,000 tags": (b"<a>", 200_001),
    "the limit is 9,990,000": (b" ", 10_000_000),
    "the report has 12,000,": (b"\n", 6_000_000),
}


@pytest.mark.parametrize("message", BROKEN_FILES)
def test_one_broken_file_stores_nothing(run, tmp_path, capsys, message):
    content, count = BROKEN_FILES[message]
    (tmp_path / "a.xml").write_text(PASSING, "utf-8")
    (tmp_path / "b.xml").write_bytes(content * count)
    assert run("report", "--junit", "a.xml", "b.xml") == 1
    assert message in capsys.readouterr().err
    assert not ScenarioResult.objects.exists()


@pytest.mark.parametrize(("name", "message"), [("a.xml", "no test that ran"), ("b.xml", "No such file")])
def test_a_report_without_results_ends_with_1(run, tmp_path, capsys, name, message):
    (tmp_path / "a.xml").write_text("<testsuites/>")
    assert run("report", "--junit", name) == 1
    assert message in capsys.readouterr().err


def test_a_pass_names_the_test_that_is_still_failed(run, tmp_path, capsys):
    (tmp_path / "a.xml").write_text('<testsuite><testcase name="anOrderIsPaidLate"><error/></testcase></testsuite>')
    (tmp_path / "b.xml").write_text(PASSING, "utf-8")
    assert [run("report", "--junit", name) for name in ("a.xml", "b.xml")] == [0, 0]
    assert "still failed for ann: anOrderIsPaidLate" in capsys.readouterr().out


def test_an_explicit_pass_names_the_test_that_someone_else_saw_fail(run, approved, cora, capsys):
    files = {"a.xml": '<testsuite><testcase name="anOrderIsPaid"><error/></testcase></testsuite>'}
    junit_reports.report(approved, to_version(approved.in_force), files, by=cora)
    assert run("report", "--scenario", PAID, "--passed") == 0
    assert "still failed for cora: anOrderIsPaid\n  a renamed or deleted test stays failed" in capsys.readouterr().out


def test_a_failed_test_without_a_scenario_gives_a_warning(run, tmp_path, capsys):
    (tmp_path / "a.xml").write_text('<testsuite><testcase name="pdfFooter"><error/></testcase></testsuite>')
    (tmp_path / "b.xml").write_text(PASSING, "utf-8")
    assert run("report", "--junit", "a.xml", "b.xml") == 0
    assert "warning: a failed test that matches no scenario" in capsys.readouterr().err


def test_an_interrupted_run_is_a_failure(run, tmp_path, capsys):
    (tmp_path / "a.xml").write_text('<testsuite name="pytest"><testcase time="0.000"/></testsuite>')
    assert run("report", "--junit", "a.xml") == 1
    printed = capsys.readouterr()
    assert "FAILED, and matches no scenario: pytest was interrupted" in printed.out
    assert "only the failures are stored" in printed.err


def test_the_api_names_its_limit(approved, client_for, ann):
    url = f"/api/v1/integrations/{approved.slug}/scenario-results/junit"
    response = client_for(ann).post(url, {"files": {"a.xml": " " * 10_000_000}}, content_type="application/json")
    assert response.status_code == 413
    assert "larger than 10,000,000 bytes" in response.text


def test_a_file_takes_no_outcome(run):
    with pytest.raises(SystemExit, match="2"):
        run("report", "--junit", "a.xml", "--passed")


def test_a_stranger_cannot_report(approved, mallory):
    with pytest.raises(NotAllowed):
        junit_reports.report(approved, to_version(approved.in_force), {"a.xml": ""}, by=mallory)


def test_missing_results_only_fail_on_request(run):
    assert run("can-release", "--to", "production", "--strict") == 0
    assert run("can-release", "--to", "production", "--require-results") == 1


@pytest.mark.parametrize(
    ("class_name", "name", "titles"),
    [
        ("", "TestProviderReturns500/first", [FAILS]),
        ("shop.ProviderReturns500Test", "opens", [FAILS]),
        ("Provider", "returns 500", [FAILS]),
        ("", "provider returns 5000", []),
        ("", "provider_returns_500_twice", [f"{FAILS} twice"]),
        ("", "Amount < 0", ["Amount < 0"]),
        ("", "test_amount_0", []),
        ("", "test_oauth_isnt_valid", ["OAuth isn't valid"]),
        ("", "test_支払い", ["支払い"]),
    ],
)
def test_titles_are_found_as_whole_words(class_name, name, titles):
    matcher = junit.TitleMatcher(
        [FAILS, f"{FAILS} twice", "Amount < 0", "Amount > 0", "OAuth isn't valid", "支払い", "?"]
    )
    assert matcher.match(junit.Case(name, class_name, "passed")) == titles


@pytest.mark.parametrize("source", [("--junit", "report.xml"), ("--scenario", PAID, "--passed")], ids=["junit", "one"])
@pytest.mark.parametrize(
    ("options", "exit_code", "complaint"),
    [
        ("--branch trunk --default-branch trunk", 0, ""),
        ("--branch main", 0, ""),
        ("--branch=", 0, ""),
        ("--branch release/1 --release-branch hotfix --release-branch release/*", 0, ""),
        (
            "--branch fix --default-branch main --release-branch release/*",
            0,
            "fix is neither the default branch (main)",
        ),
        ("--branch main --default-branch trunk", 0, "main is neither the default branch (trunk)"),
        ("--branch trunk", 1, "default_branch is missing, so it isn't known whether the results of trunk count"),
    ],
)
def test_only_a_branch_that_counts_ends_a_failure(run, tmp_path, capsys, source, options, exit_code, complaint):
    (tmp_path / "failed.xml").write_text(PASSING.replace("/>", "><failure/></testcase>"))
    (tmp_path / "report.xml").write_text(PASSING)
    assert run("report", "--junit", "failed.xml", "--branch", "main") == 0

    assert run("report", *source, *options.split()) == exit_code

    errors = capsys.readouterr().err
    assert complaint in errors and ("nothing is stored" in errors) == bool(complaint)
    assert run("can-release", "--to", "production") == (1 if complaint else 0)


def test_a_failure_on_the_branch_that_ci_names_stops_no_release(run, monkeypatch, capsys):
    monkeypatch.setenv("GITHUB_HEAD_REF", "main")
    monkeypatch.setenv("CI_DEFAULT_BRANCH", "main")
    assert run("report", "--scenario", PAID, "--failed") == 0
    assert "pull/main is neither the default branch (main) nor a release branch" in capsys.readouterr().err
    assert not ScenarioResult.objects.exists()


def test_a_wrong_title_is_refused_on_any_branch(run, capsys):
    assert run("report", "--scenario", "Typo", "--passed", "--branch", "fix", "--default-branch", "main") == 1
    assert "not a scenario of version 1.0" in capsys.readouterr().err


def test_a_stranger_cannot_report_for_a_branch_that_is_ignored(approved, mallory):
    with pytest.raises(NotAllowed):
        scenario_results.report_explicitly(
            approved, to_version(approved.in_force), [], branch=Branch("fix", "main"), by=mallory
        )
