"""The packages that the registry serves are those that the usual tools would build."""

import email
import io
import json
import re
import tarfile
import zipfile

import pytest
from packaging.requirements import Requirement

from registry.support.sdk_packages import list_packages, read_sources
from server.places import PROJECT
from tests.programs import find_program
from tests.sdk.languages import run_command


def download(client, language):
    return io.BytesIO(client.get(f"/sdk/{list_packages()[language].file_name}").content)


def describe_wheel(file):
    with zipfile.ZipFile(file) as wheel:
        files = {name: wheel.read(name) for name in wheel.namelist()}
    [metadata] = [email.message_from_bytes(files[name]) for name in files if name.endswith("/METADATA")]
    [record] = [files[name] for name in files if name.endswith("/RECORD")]
    return {
        "names": set(files),
        "hashes": {line for line in record.splitlines() if b".dist-info" not in line},
        "requirements": set(map(Requirement, metadata.get_all("Requires-Dist", []))),
        **{name: set(metadata.get_all(name, [])) for name in ("Name", "Version", "Requires-Python", "Provides-Extra")},
    }


@pytest.mark.slow
def test_the_wheel_is_what_hatchling_builds(client, tmp_path):
    from hatchling.builders.wheel import WheelBuilder

    [wheel] = WheelBuilder(str(PROJECT / "sdk/python")).build(directory=str(tmp_path), versions=["standard"])
    assert wheel.endswith(list_packages()["python"].file_name)
    assert describe_wheel(download(client, "python")) == describe_wheel(wheel)


@pytest.mark.long("authoring")
@pytest.mark.programs
def test_the_tarball_has_what_npm_packs(client):
    [package] = json.loads(run_command([find_program("npm"), "pack", "--dry-run", "--json"], PROJECT / "sdk/node"))
    with tarfile.open(fileobj=download(client, "node")) as archive:
        assert set(archive.getnames()) == {f"package/{file['path']}" for file in package["files"]}


def test_no_source_of_the_java_sdk_is_left_out():
    folder = PROJECT / "sdk/java"
    names = {file.relative_to(folder).as_posix() for file in folder.glob("*/src/main/**/*") if file.is_file()}
    assert names and names <= set(read_sources("java"))


def test_another_version_is_refused_with_the_current_names(client):
    response = client.get("/sdk/integration-registry-sdk-0.0.1.tgz")
    assert response.status_code == 404
    assert f"/sdk/{list_packages()['node'].file_name}" in response.text


def test_an_unchanged_package_is_not_sent_again(client):
    path = f"/sdk/{list_packages()['node'].file_name}"
    assert client.get(path, headers={"If-None-Match": client.get(path)["ETag"]}).status_code == 304


def test_texts_name_the_served_files_and_never_a_bare_package():
    text = ""
    for pattern in ("README.md", "docs/**/*.md", "docs/**/*.yml", "sdk/*/README.md", "sdk/python/src/**/*.py"):
        text += "".join(file.read_text("utf-8") for file in PROJECT.glob(pattern))
    file_names = set(re.findall(r"integration.registry.sdk-[\w.-]+\.(?:whl|tgz|gz)", text))
    assert file_names == {package.file_name for package in list_packages().values()}
    assert re.findall(r"""[Ii]nstall +[`'"]?integration.registry\S*""", text) == []
