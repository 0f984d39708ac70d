"""Gives the imports of scripts their hashed names, so that a browser never mixes the modules of two releases."""

from whitenoise.storage import CompressedManifestStaticFilesStorage  # type: ignore[import-untyped]

# Django's own patterns for modules would also match texts inside the bundled libraries.
_IMPORT = (r'(?m)^(?P<matched>(?P<start>import [^";]*)"(?P<url>\.[^"]+)";)', '%(start)s"%(url)s";')


class Storage(CompressedManifestStaticFilesStorage):  # type: ignore[misc]
    patterns = (*CompressedManifestStaticFilesStorage.patterns, ("js/*.js", (_IMPORT,)))
    max_post_process_passes = 20
    """Hashing can take one pass for each level of the longest chain of imports."""
