"""Converts the address of a file's page on a Git host to addresses of raw files. Other addresses are used as given."""

import re
from dataclasses import dataclass
from urllib.parse import quote, unquote, urlsplit

from registry.importers import Folder
from registry.importers.reading import archives

from .client import Client

GITHUB_RAW = "application/vnd.github.raw+json"
MAX_GITLAB_DEPTH = 3
"""How many folders below the root of its host a GitLab is looked for."""
_GITLAB = re.compile(r"/(.+?)/-/(?:blob|raw)/([^/]+)/(.+)")
_GITHUB = re.compile(r"/([^/]+/[^/]+)/blob/([^/]+)/(.+)")
_GITEA = re.compile(r"/([^/]+/[^/]+)/(?:src|raw)/(?:branch|tag|commit)/([^/]+)/(.+)")
_BITBUCKET = re.compile(r"/([^/]+/[^/]+)/(?:src|raw)/([^/]+)/(.+)")
_RAW_GITHUB = re.compile(r"/([^/]+/[^/]+/(?:refs/\w+/)?[^/]+)/(.+)")


@dataclass(frozen=True, slots=True)
class Location:
    """A file in a repository. The address of any file is its path between `before` and `after`."""

    path: str
    before: str
    after: str = ""
    unescaped: str = "/"
    """The characters of a path that aren't percent-encoded. GitLab wants even the slashes encoded."""
    accept: str = "*/*"

    def build_url(self, path: str) -> str:
        url_path = self.path if path == unquote(self.path) and self.unescaped else quote(path, safe=self.unescaped)
        return f"{self.before}{url_path}{self.after}"


def locate(url: str) -> Location:
    parts = urlsplit(url)
    origin = f"{parts.scheme}://{parts.netloc}"
    if parts.hostname == "raw.githubusercontent.com" and (match := _RAW_GITHUB.fullmatch(parts.path)):
        return Location(match[2], f"{origin}/{match[1]}/")
    if match := _GITLAB.fullmatch(parts.path):
        return _locate_in_gitlab(origin, *match.groups())
    if match := _GITHUB.fullmatch(parts.path):
        if parts.hostname in ("github.com", "www.github.com"):
            return Location(match[3], f"https://raw.githubusercontent.com/{match[1]}/{match[2]}/")
        is_hosted_by_github = (parts.hostname or "").endswith(".ghe.com")
        api = f"{parts.scheme}://api.{parts.netloc}" if is_hosted_by_github else f"{origin}/api/v3"
        return Location(match[3], f"{api}/repos/{match[1]}/contents/", f"?ref={match[2]}", accept=GITHUB_RAW)
    if parts.hostname == "bitbucket.org" and (match := _BITBUCKET.fullmatch(parts.path)):
        return Location(match[3], f"https://api.bitbucket.org/2.0/repositories/{match[1]}/src/{match[2]}/")
    if match := _GITEA.fullmatch(parts.path):
        return Location(match[3], f"{origin}/api/v1/repos/{match[1]}/raw/", f"?ref={match[2]}")
    return Location(parts.path.lstrip("/"), f"{origin}/", parts.query and f"?{parts.query}")


def list_locations(url: str) -> list[Location]:
    """Return where the file may be. In GitLab's URLs, a path such as `/gitlab` looks the same as a group."""
    locations = [locate(url)]
    parts = urlsplit(url)
    match = _GITLAB.fullmatch(parts.path)
    if match and parts.hostname != "gitlab.com":
        segments = match[1].split("/")
        # A project's path has at least a group and a name.
        for depth in range(1, min(len(segments) - 2, MAX_GITLAB_DEPTH) + 1):
            root = f"{parts.scheme}://{parts.netloc}/{'/'.join(segments[:depth])}"
            locations.append(_locate_in_gitlab(root, "/".join(segments[depth:]), match[2], match[3]))
    return locations


def _locate_in_gitlab(root: str, project: str, ref: str, path: str) -> Location:
    files = f"{root}/api/v4/projects/{quote(unquote(project), safe='')}/repository/files/"
    return Location(path, files, f"/raw?ref={ref}", unescaped="")


def open_folder(url: str, client: Client) -> Folder:
    locations = list_locations(url)
    file_path = unquote(locations[0].path)
    name = archives.clean_path(file_path) or "file"
    locations_by_url = {location.build_url(file_path): location for location in locations}
    file_url, content = client.get_first(list(locations_by_url), name, locations[0].accept)
    location = locations_by_url[file_url]
    if archives.is_zip(content):
        return Folder.from_upload(content, name)
    return Folder({name: content}, lambda path: client.find(location.build_url(path), path, location.accept))
