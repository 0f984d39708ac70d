"""Chooses the static files that are collected, and gives them hashed names."""

from collections.abc import Iterable, Iterator

from django.contrib.staticfiles.finders import AppDirectoriesFinder
from django.core.files.storage import Storage as BaseStorage
from whitenoise.storage import CompressedManifestStaticFilesStorage  # type: ignore[import-untyped]

USED_LIBRARY_FILES = (
    "admin/",
    "django_htmx/django-htmx.js",
    "django_htmx/htmx-2.min.js",
    "drf_spectacular_sidecar/swagger-ui-dist/LICENSE",
    "drf_spectacular_sidecar/swagger-ui-dist/favicon-32x32.png",
    "drf_spectacular_sidecar/swagger-ui-dist/swagger-ui-bundle.js",
    "drf_spectacular_sidecar/swagger-ui-dist/swagger-ui.css",
    "drf_spectacular_sidecar/swagger-ui-dist/swagger-ui.css.map",  # The style sheet names it.
)
"""The files that pages load from libraries, and folders that are needed whole."""

# Django's own patterns for modules would also match texts inside the bundled libraries.
_IMPORT = (r'(?m)^(?P<matched>(?P<start>import [^";]*)"(?P<url>\.[^"]+)";)', '%(start)s"%(url)s";')
_LATE_IMPORT = (r'(?P<matched>import\("(?P<url>\.[^"]+)"\))', 'import("%(url)s")')


class LibraryFinder(AppDirectoriesFinder):
    """Finds only the used files of libraries, both when they are collected and when tests serve them directly."""

    def list(self, ignore_patterns: Iterable[str] | None) -> Iterator[tuple[str, BaseStorage]]:
        for path, storage in super().list(ignore_patterns):
            if _is_used(path):
                yield path, storage

    def find_in_app(self, app: str, path: str) -> str | None:
        return super().find_in_app(app, path) if _is_used(path) else None


def _is_used(path: str) -> bool:
    return path in USED_LIBRARY_FILES or f"{path.partition('/')[0]}/" in USED_LIBRARY_FILES


class Storage(CompressedManifestStaticFilesStorage):  # type: ignore[misc]
    """Also gives the imports of scripts their hashed names, so that a browser never mixes modules of two releases."""

    # Django's pattern for the source maps of scripts would search the large libraries in each pass. None has a map.
    patterns = (
        ("*.css", dict(CompressedManifestStaticFilesStorage.patterns)["*.css"]),
        ("js/*.js", (_IMPORT, _LATE_IMPORT)),
    )
    max_post_process_passes = 20
    """Hashing can take one pass for each level of the longest chain of imports."""
