"""Keeps the block that a user deleted last in their session, so that they can bring it back."""

from typing import Any

from console.document.nodes import Node
from console.document.version_sheet import VersionSheet
from registry.design.record import documents

_SESSION_KEY = "deleted_block"


def remember(sheet: VersionSheet, node: Node) -> None:
    assert node.parent is not None
    sheet.request.session[_SESSION_KEY] = {
        "state": [sheet.version.revision.pk, sheet.version.revision.etag],
        "title": node.block_title,
        "list": node.parent.pointer,
        "index": node.index,
        "content": documents.dump(node.stored),
    }


def find_offer(sheet: VersionSheet) -> dict[str, Any] | None:
    """The page offers it until the next change."""
    deleted = find_deleted(sheet)
    return deleted if deleted and deleted["state"][1] == sheet.version.revision.etag else None


def find_deleted(sheet: VersionSheet) -> dict[str, Any] | None:
    deleted: dict[str, Any] | None = sheet.request.session.get(_SESSION_KEY)
    return deleted if deleted and deleted["state"][0] == sheet.version.revision.pk else None


def forget(sheet: VersionSheet) -> None:
    sheet.request.session.pop(_SESSION_KEY, None)
