"""Links from outside the manual keep working: bookmarks, released SDKs, templates and the API's guide."""

import posixpath
import re
import tarfile
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from registry.support.sdk_packages import RELEASED_FOLDER
from server.places import PROJECT
from tests.console.manual.parsing import Document
from tests.source_modules import list_templates

pytestmark = pytest.mark.slow

RELEASED_PAGES = (Path(__file__).parent / "released_pages.txt").read_text().split()
"""The address of each page that a release has served. The list only grows."""
TEMPLATE_LINK = re.compile(r"""manual-page['"] ['"]([\w/-]+)['"](?: as \w+)? %}(#[\w-]+)?""")


def is_dead(client, url):
    """Open a URL as a browser does, which keeps the anchor across a redirect that has none."""
    path, _, anchor = url.partition("#")
    response = client.get(path)
    if response.status_code == 302:
        location = urlsplit(response["Location"])
        if anchor and location.fragment not in ("", anchor):
            return True
        anchor = anchor or location.fragment
        response = client.get(location.path)
    return response.status_code != 200 or (anchor or "main") not in Document(response.text).ids


def list_links_of_released_sdks():
    """The Python SDK's README has no relative links, so only the archives of Java and Node.js are read."""
    urls = set()
    for file in RELEASED_FOLDER.glob("*gz"):
        folder = "sdk/java" if "java" in file.name else "sdk/node"
        with tarfile.open(file) as archive:
            members = [archive.extractfile(name) for name in archive.getnames() if name.endswith(".md")]
            pages = [member.read().decode() for member in members if member]
        for target, anchor in re.findall(r"\]\(([\w./-]+\.md)(#[\w-]+)?\)", "".join(pages)):
            path = posixpath.normpath(f"{folder}/{target}")
            address = path.removeprefix("docs/").removesuffix(".md").removesuffix("/README")
            urls.add(f"/manual/{address}/{anchor}")
    return sorted(urls)


@pytest.mark.parametrize("ending", ["/", ".md"])
def test_every_released_page_leads_to_a_page_and_its_section(client, ending):
    assert [page for page in RELEASED_PAGES if is_dead(client, f"/manual/{page}{ending}")] == []


def test_a_moved_page_leads_to_the_section_about_its_subject(client):
    assert client.get("/manual/design/undo/")["Location"] == "/manual/design/write/#undo-and-restore"


def test_the_links_of_released_sdks_reach_their_anchors(client):
    urls = list_links_of_released_sdks()
    assert "/manual/services/install/#pin-a-package" in urls
    assert [url for url in urls if is_dead(client, url)] == []


def test_links_in_templates_and_guides_need_no_redirect(client):
    sources = "".join(path.read_text() for path in list_templates())
    urls = [f"/manual/{address}/{anchor}" for address, anchor in TEMPLATE_LINK.findall(sources)]
    urls += re.findall(r"\((/manual/[^)]+)\)", (PROJECT / "api/guide/introduction.md").read_text())
    urls += re.findall("`(/manual/[^`]+)`", (PROJECT / "sdk/python/README.md").read_text())
    assert len(urls) > 5
    assert [url for url in urls if is_dead(client, url) or client.get(url).status_code != 200] == []
