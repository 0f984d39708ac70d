"""The guide, and what it needs of the API description."""

import gzip
import json
import re

import pytest

from api.guide.contents import index_operations
from api.guide.groups import load_groups
from api.openapi import build_description
from registry.support import released_api
from tests.tools import lint_with_redocly

pytestmark = pytest.mark.quick

PRIVATE_KEYWORD = re.compile(r"#/components/schemas/.+/(unit|widget|language|protocol|example_of)")


@pytest.mark.slow
def test_the_guide_begins_with_the_basics_and_has_every_operation(client):
    page = client.get("/api/docs/").text
    headings = re.findall("<h2[^>]*>(.*?)</h2>", page)
    assert headings[:5] == ["Tokens", "Errors", "Paging and queries", "ETags", "Live settings"]
    assert f"Release {released_api.read_running_release()}" in page
    anchors = set(re.findall(' id="(.*?)"', page))
    assert {*index_operations(build_description()), *re.findall('href="#(.*?)"', page)} <= anchors


def test_every_parameter_is_described_as_what_it_is():
    for _, path, operation in index_operations(build_description()).values():
        for parameter in operation.get("parameters", ()):
            assert parameter.get("description"), f"{path} {parameter['name']}: see api/guide/parameters.py"
            if parameter["name"] == "slug":
                noun = path.split("/")[3].replace("settings", "integrations").replace("-", " ").removesuffix("s")
                assert noun in parameter["description"]


@pytest.mark.slow
def test_groups_replace_the_tags_only_for_display(client):
    shown = index_operations(client.get("/api/docs/grouped.json").json())
    assert {operation["tags"][0] for _, _, operation in shown.values()} == {group.title for group in load_groups()}
    served = client.get("/api/schema/").json()
    operations = index_operations(served)
    released = json.loads(gzip.decompress((released_api.FOLDER / "0.7.0.json.gz").read_bytes()))
    for name, (_, _, operation) in index_operations(released).items():
        assert operations[name][2]["tags"] == operation["tags"]
    assert released["components"]["schemas"].keys() <= served["components"]["schemas"].keys()


@pytest.mark.long("formats")
def test_redocly_finds_no_error_but_the_private_keywords(client, tmp_path):
    file = tmp_path / "openapi.json"
    file.write_bytes(client.get("/api/schema/").content)
    problems = lint_with_redocly(file)
    faults = [problem for problem in problems if problem["severity"] == "error" or "example" in problem["ruleId"]]
    places = {fault["location"][0]["pointer"]: fault["message"] for fault in faults}
    assert {place: message for place, message in places.items() if not PRIVATE_KEYWORD.fullmatch(place)} == {}
