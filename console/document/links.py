"""Addresses of places in the document."""

from django.urls import reverse

from registry.document.chapters import CHAPTER_OF_SECTION
from registry.models import Integration


def build_field_url(integration: Integration, pointer: str) -> str:
    """Return the address that opens the block of this value, with the focus there."""
    return reverse("design", args=[integration.slug], query={"edit": pointer} if pointer else None)


def build_section_url(integration: Integration, section: str) -> str:
    """The first chapter is the top of the page, where messages stand."""
    has_anchor = section in CHAPTER_OF_SECTION and section not in ("overview", "notes")
    return reverse("design", args=[integration.slug], fragment=section if has_anchor else None)
