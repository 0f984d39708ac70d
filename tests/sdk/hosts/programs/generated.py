"""Uses a generated client for every kind of upload and download."""

import importlib
import io
import os
import sys
from pathlib import Path

import httpx

URL = os.environ["REGISTRY_URL"]
SLUG = "orders-to-payments"
OPENAPI = b"openapi: 3.1.0\ninfo: {title: Vans, version: '1'}\npaths: {/vans: {get: {responses: {'200': {}}}}}"
package = importlib.import_module("registry_client")
models = importlib.import_module("registry_client.models")
types = importlib.import_module("registry_client.types")


def call(operation, *arguments, token=os.environ["PERSONAL_TOKEN"], **options):
    [file] = Path("registry_client/api").glob(f"*/{operation}.py")
    module = importlib.import_module(".".join(file.with_suffix("").parts))
    requests: list[httpx.Request] = []
    hooks = {"event_hooks": {"request": [requests.append]}}
    with package.AuthenticatedClient(URL, token, verify_ssl=False, httpx_args=hooks) as client:
        response = module.sync_detailed(*arguments, client=client, **options)
    assert response.status_code < 300, (operation, arguments, response.content)
    return response.parsed, requests[0]


def upload(operation, content, *arguments, **options):
    return call(operation, *arguments, body=types.File(io.BytesIO(content)), **options)[0]


def download(operation, *arguments, **options):
    return call(operation, *arguments, **options)[0].payload.read()


def compare_download(operation, *arguments, **options):
    file, request = call(operation, *arguments, **options)
    headers = {"Authorization": request.headers["Authorization"], "Accept": "application/octet-stream"}
    assert file.payload.read() == httpx.get(request.url, headers=headers, verify=False).content, arguments


assert upload("import_file", OPENAPI, filename="vans.yaml").document.contracts
assert upload("import_landscape", b"consumer,provider\nShop,Bank\n", filename="systems.csv").systems
upload("update_description", OPENAPI, SLUG, filename="vans.yaml", contract="payments-api")
[description] = call("list_descriptions", SLUG, version="draft")[0].items
assert download("download_description", SLUG, description.name, version="draft") == OPENAPI
attachment = upload("attach_file", bytes(range(256)), SLUG, filename="all.bin")
assert download("get_attachment", attachment.sha256) == bytes(range(256))
assert download("get_export", SLUG, models.GetExportName("pdf")).startswith(b"%PDF")
compare_download("get_export", SLUG, models.GetExportName("markdown"))
for dialect in models.ReadSettingsAsDialect:
    compare_download("read_settings_as", SLUG, dialect, token=os.environ["REGISTRY_TOKEN"])
for rendering in sys.argv[1:]:
    compare_download("get_monitoring_file", SLUG, rendering)
    compare_download("get_monitoring_file_of_all", rendering)
