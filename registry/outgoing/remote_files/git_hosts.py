"""Converts the address of a file's page on a Git host to addresses of raw files. Other addresses are used as given."""

import re
from dataclasses import dataclass
from urllib.parse import quote, unquote, urlsplit

from registry.formats.importers import Folder
from registry.formats.importers.reading import archives

from .client import Client

GITHUB_RAW = "application/vnd.github.raw+json"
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
        files = f"{origin}/api/v4/projects/{quote(unquote(match[1]), safe='')}/repository/files/"
        return Location(match[3], files, f"/raw?ref={match[2]}", unescaped="")
    if match := _GITHUB.fullmatch(parts.path):
        if parts.hostname in ("github.com", "www.github.com"):
            return Location(match[3], f"https://raw.githubusercontent.com/{match[1]}/{match[2]}/")
        return Location(match[3], f"{origin}/api/v3/repos/{match[1]}/contents/", f"?ref={match[2]}", accept=GITHUB_RAW)
    if parts.hostname == "bitbucket.org" and (match := _BITBUCKET.fullmatch(parts.path)):
        return Location(match[3], f"https://api.bitbucket.org/2.0/repositories/{match[1]}/src/{match[2]}/")
    if match := _GITEA.fullmatch(parts.path):
        return Location(match[3], f"{origin}/api/v1/repos/{match[1]}/raw/", f"?ref={match[2]}")
    return Location(parts.path.lstrip("/"), f"{origin}/", parts.query and f"?{parts.query}")


def open_folder(url: str, client: Client) -> Folder:
    location = locate(url)
    name = archives.clean_path(unquote(location.path)) or "file"
    content = client.get(location.build_url(unquote(location.path)), name, location.accept)
    if archives.is_zip(content):
        return Folder.from_upload(content, name)
    return Folder({name: content}, lambda path: client.find(location.build_url(path), path, location.accept))
