"""Unpacks and alters evidence bundles."""

import io
import zipfile
from pathlib import Path

from registry.models import Review
from registry.review import evidence
from registry.review.evidence_files import check


def unpack_bundle(review: Review, into: Path) -> Path:
    with zipfile.ZipFile(io.BytesIO(evidence.build_bundle(review))) as archive:
        archive.extractall(into)
    return into / evidence.build_folder_name(review)


def rewrite_checksums(folder: Path) -> None:
    """Recreate SHA256SUMS, as a forger would."""
    files = sorted(path for path in folder.rglob("*") if path.is_file() and path.name != "SHA256SUMS")
    lines = [f"{check.sha256(path.read_bytes())}  {path.relative_to(folder).as_posix()}\n" for path in files]
    (folder / "SHA256SUMS").write_text("".join(lines))
