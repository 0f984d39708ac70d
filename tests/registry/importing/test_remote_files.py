"""The requests for each kind of Git host and schema registry."""

import json
from urllib.parse import quote

import pytest
from django.conf import settings

from registry.design.record.findings import InvalidRecord
from registry.importers import MAX_FILE_SIZE, read_folder
from registry.importing import remote_files
from registry.importing.remote_files.git_hosts import locate
from tests.registry.importers.samples import ADDRESS, ORDER, PAYMENTS, build_zip, edit_payments

pytestmark = pytest.mark.quick


def read(url, credential=""):
    return read_folder(remote_files.open_folder(url, credential, settings.SOURCE_NETWORKS))


@pytest.mark.parametrize(
    ("page", "raw"),
    [
        ("/a/b/c/-/blob/main", "/api/v4/projects/a%2Fb%2Fc/repository/files/{escaped}/raw?ref=main"),
        ("/gitlab/a/b/-/blob/main", "/gitlab/api/v4/projects/a%2Fb/repository/files/{escaped}/raw?ref=main"),
        ("/x/git/a/b/c/-/raw/main", "/x/git/api/v4/projects/a%2Fb%2Fc/repository/files/{escaped}/raw?ref=main"),
        ("/a/b/blob/release%2F1", "/api/v3/repos/a/b/contents/{path}?ref=release%2F1"),
        ("/a/b/src/branch/main", "/api/v1/repos/a/b/raw/{path}?ref=main"),
        ("", "/{path}"),
    ],
)
def test_file_is_read_with_its_references(file_host, page, raw):
    file_host.files = {raw.format(path=path, escaped=quote(path, safe="")): text for path, text in PAYMENTS.items()}
    assert read(f"{file_host.url}{page}/api/openapi.yaml", "t0ken").descriptions[0].files.keys() == PAYMENTS.keys()
    assert file_host.credentials == {"Bearer t0ken"}


@pytest.mark.parametrize("root_answer", [404, 302, "<html>"])
def test_gitlab_below_a_path_gives_its_own_refusal(file_host, root_answer):
    file_host.files = {
        "/api/v4/projects/gitlab%2Fa%2Fb/repository/files/x/raw?ref=main": root_answer,
        "/gitlab/api/v4/projects/a%2Fb/repository/files/x/raw?ref=main": (401, b'{"message":"401 Unauthorized"}'),
    }
    with pytest.raises(InvalidRecord, match="access was refused"):
        read(f"{file_host.url}/gitlab/a/b/-/blob/main/x")


@pytest.mark.parametrize(
    ("answer", "cause"),
    [
        (429, "rate limit is reached"),
        ((403, b'{"message": "API rate limit exceeded for 192.0.2.1."}'), "rate limit is reached"),
        ((403, b'{"message": "Resource not accessible"}'), "access was refused"),
    ],
)
def test_a_rate_limit_is_told_from_a_missing_right(file_host, answer, cause):
    file_host.files = {"/api/v3/repos/a/b/contents/x?ref=main": answer}
    with pytest.raises(InvalidRecord, match=cause):
        read(f"{file_host.url}/a/b/blob/main/x")


def test_public_hosts_have_their_own_addresses_for_raw_files():
    assert (
        locate("https://github.com/a/b/blob/v1/x.yaml").build_url("y z")
        == "https://raw.githubusercontent.com/a/b/v1/y%20z"
    )
    assert (
        locate("https://acme.ghe.com/a/b/blob/v1/x").build_url("y")
        == "https://api.acme.ghe.com/repos/a/b/contents/y?ref=v1"
    )
    assert (
        locate("https://bitbucket.org/a/b/src/v1/x").build_url("y")
        == "https://api.bitbucket.org/2.0/repositories/a/b/src/v1/y"
    )


@pytest.mark.parametrize("reference", ["{url}/other.yaml", "../../other.yaml", "/other.yaml"])
def test_references_that_leave_the_repository_are_not_fetched(file_host, reference):
    file_host.publish(edit_payments("paths/payments.yaml", repr(reference.format(url=file_host.url))))
    file_host.files |= dict.fromkeys(("/other.yaml", "/../other.yaml", "//other.yaml"), "get: {}")
    assert list(read(f"{file_host.url}/api/openapi.yaml").descriptions[0].files) == ["api/openapi.yaml"]


def test_an_archive_is_read_and_an_oversized_file_is_not(file_host):
    file_host.publish({"api.zip": build_zip(PAYMENTS), "large.yaml": bytes(MAX_FILE_SIZE + 1)})
    assert len(read(f"{file_host.url}/api.zip").descriptions[0].files) == 3
    with pytest.raises(InvalidRecord, match="larger than 25,000,000"):
        read(f"{file_host.url}/large.yaml")


V2, V3 = (f"/apis/registry/v{version}/groups/default/artifacts" for version in "23")
REFERENCES = [{"name": "com.shop.Address", "subject": "address", "artifactId": "address", "version": 1}]
REGISTRIES = {
    "/subjects/order": {
        "/subjects/order/versions/latest": {"schema": ORDER, "references": REFERENCES},
        "/subjects/address/versions/1": {"schema": ADDRESS},
    },
    f"{V2}/order": {
        f"{V2}/order/meta": {"version": "4", "type": "AVRO"},
        f"{V2}/order/versions/4": ORDER,
        f"{V2}/order/versions/4/references": REFERENCES,
        f"{V2}/address/versions/1/meta": {"version": "1", "type": "AVRO"},
        f"{V2}/address/versions/1": ADDRESS,
        f"{V2}/address/versions/1/references": [],
    },
    f"{V3}/order": {
        f"{V3}/order/versions/branch=latest": {"version": "4", "artifactType": "AVRO"},
        f"{V3}/order/versions/4/content": ORDER,
        f"{V3}/order/versions/4/references": REFERENCES,
        f"{V3}/address/versions/1": {"version": "1", "artifactType": "AVRO"},
        f"{V3}/address/versions/1/content": ADDRESS,
        f"{V3}/address/versions/1/references": [],
    },
}


@pytest.mark.parametrize(("address", "responses"), REGISTRIES.items())
def test_a_schema_is_read_with_its_references(file_host, address, responses):
    file_host.files = {path: body if isinstance(body, str) else json.dumps(body) for path, body in responses.items()}
    imported = read(file_host.url + address, "key:secret")
    assert imported.descriptions[0].files == {"order.avsc": ORDER.encode(), "com.shop.Address.avsc": ADDRESS.encode()}
    assert '"zip"' in imported.document["events"][0]["data_schema"]
    assert file_host.credentials == {"Basic a2V5OnNlY3JldA=="}
