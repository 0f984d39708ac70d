import json

from registry import importers
from registry.design import compatibility


def compare_texts(old, new, filename="api.json"):
    """Import two descriptions, given as text or as data, and return the effects."""
    texts = [content if isinstance(content, str) else json.dumps(content) for content in (old, new)]
    builders = [importers.read(text, filename).build_api for text in texts]
    return compatibility.compare(*(build_api().interface for build_api in builders if build_api))
