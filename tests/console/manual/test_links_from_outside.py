"""Links into the manual from templates, the API's guide and the released SDKs reach their page and anchor."""

import re
import zipfile

import pytest

from registry.support.sdk_packages import RELEASED_FOLDER
from server.places import PROJECT
from tests.console.manual.parsing import Document
from tests.source_modules import list_templates

pytestmark = pytest.mark.slow

TEMPLATE_LINK = re.compile(r"""manual-page['"] ['"]([\w/-]+)['"](?: as \w+)? %}(#[\w-]+)?""")
QUOTED_LINK = re.compile("`(/manual/[^`]+)`")


def is_dead(client, url):
    path, _, anchor = url.partition("#")
    response = client.get(path)
    return response.status_code != 200 or (anchor or "main") not in Document(response.text).ids


def test_links_of_released_python_sdks_open(client):
    """The READMEs of the other SDKs link to files of the repository."""
    urls = set()
    for file in RELEASED_FOLDER.glob("*.whl"):
        with zipfile.ZipFile(file) as wheel:
            [metadata] = [name for name in wheel.namelist() if name.endswith("/METADATA")]
            urls.update(QUOTED_LINK.findall(wheel.read(metadata).decode()))
    assert "/manual/services/install/" in urls
    assert [url for url in urls if is_dead(client, url)] == []


def test_links_in_templates_and_guides_open(client):
    sources = "".join(path.read_text() for path in list_templates())
    urls = [f"/manual/{address}/{anchor}" for address, anchor in TEMPLATE_LINK.findall(sources)]
    urls += re.findall(r"\((/manual/[^)]+)\)", (PROJECT / "api/guide/introduction.md").read_text())
    urls += QUOTED_LINK.findall((PROJECT / "sdk/python/README.md").read_text())
    assert len(urls) > 5
    assert [url for url in urls if is_dead(client, url)] == []
