"""Verifies what was approved under a content hash: the text, its signatures and its releases. Read-only."""

import hashlib
import re
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass

from registry.access import withholding
from registry.design.record import documents
from registry.models import Description, Release, Review, SignOff
from registry.support import signing
from registry.support.shortening import shorten

MAX_SHOWN = 50
_HASH = re.compile(r"[0-9a-f]{64}")
_ETAG = re.compile(r'(?:w/)?"?(?:\d{1,18}-)?([0-9a-f]{64})"?')


@dataclass(frozen=True, slots=True)
class Check:
    """One verified condition, and whether it is met."""

    text: str
    holds: bool


@dataclass(frozen=True, slots=True)
class VerifiedSignOff:
    """A signature and the result of its verification."""

    sign_off: SignOff
    checks: tuple[Check, ...]

    @property
    def is_genuine(self) -> bool:
        """Whether exactly this text was signed with one of the registry's keys."""
        return all(check.holds for check in self.checks)


@dataclass(frozen=True, slots=True)
class VerifiedReview:
    """A review of the text, with its signatures."""

    review: Review
    checks: tuple[Check, ...]
    sign_offs: tuple[VerifiedSignOff, ...]

    @property
    def is_genuine(self) -> bool:
        """Whether the text is the signed one, and every signature is genuine."""
        return all(check.holds for check in self.checks) and all(sign_off.is_genuine for sign_off in self.sign_offs)


@dataclass(frozen=True, slots=True)
class VerifiedRelease:
    """A release of the text."""

    release: Release
    checks: tuple[Check, ...]
    is_in_force: bool

    @property
    def is_genuine(self) -> bool:
        """Whether its content is exactly what was signed."""
        return all(check.holds for check in self.checks)


@dataclass(frozen=True, slots=True)
class Verification:
    """Everything known about one content hash."""

    content_hash: str
    reviews: tuple[VerifiedReview, ...] = ()
    releases: tuple[VerifiedRelease, ...] = ()
    requested_release: Release | None = None
    """The release whose hash or ETag was given, if it wasn't the record's hash."""

    @property
    def is_known(self) -> bool:
        """Whether there is any review or release of this text."""
        return bool(self.reviews or self.releases)

    @property
    def is_genuine(self) -> bool:
        """Whether everything found is genuine."""
        return self.is_known and all(
            [review.is_genuine for review in self.reviews] + [release.is_genuine for release in self.releases]
        )

    @property
    def is_approved(self) -> bool:
        """Whether the text was approved in a review."""
        return any(verified_review.review.state == Review.State.APPROVED for verified_review in self.reviews)


def extract_hash(text: str) -> str:
    """Extract the SHA-256 from a content hash, a release's hash or an ETag such as "17-3fa…". Returns "" if there is
    none.
    """
    match = _ETAG.fullmatch(text.strip().lower()[:200])
    return match[1] if match else ""


@withholding.read_originals()
def verify(digest: str) -> Verification:
    """Look up the hash of a record, or of a release's content, which leads to the record."""
    if not _HASH.fullmatch(digest):
        return Verification(digest)
    requested_release = Release.objects.filter(sha256=digest).select_related("integration", "environment").first()
    content_hash = requested_release.content_hash if requested_release else digest
    reviews = (
        Review.objects.filter(content_hash=content_hash)
        .select_related("integration", "revision", "submitted_by")
        .prefetch_related("sign_offs")
        .order_by("id")
    )
    releases = shorten(
        Release.objects.filter(content_hash=content_hash)
        .select_related("integration", "environment", "revision", "released_by")
        .order_by("-id"),
        MAX_SHOWN,
        "releases",
    )
    in_force_ids = _find_in_force_ids(releases)
    return Verification(
        content_hash,
        tuple(_verify_review(review) for review in reviews),
        tuple(
            VerifiedRelease(release, tuple(_check_release(release)), release.pk in in_force_ids) for release in releases
        ),
        requested_release,
    )


def _find_in_force_ids(releases: Iterable[Release]) -> set[int]:
    """Return which of these releases are the newest of their integration and environment."""
    integrations = {release.integration_id for release in releases}
    return set(Release.objects.filter(integration__in=integrations).in_force().values_list("pk", flat=True))


def _verify_review(review: Review) -> VerifiedReview:
    stored_hash = hashlib.sha256(documents.to_canonical_bytes(review.document)).hexdigest()
    checks = [Check("The stored record has this hash.", stored_hash == review.content_hash)]
    sign_offs = tuple(
        VerifiedSignOff(sign_off, tuple(_check_sign_off(review, sign_off))) for sign_off in review.sign_offs.all()
    )
    if review.state == Review.State.APPROVED:
        counts = Counter(sign_off.role for sign_off in review.sign_offs.all() if sign_off.voided_at is None)
        has_enough = all(counts[role.value] >= minimum for role, minimum in review.minimums.items())
        checks.append(Check("All required signatures are present.", has_enough))
        if signed_hashes := [
            sign_off.saw["descriptions"] for sign_off in review.sign_offs.all() if "descriptions" in sign_off.saw
        ]:
            stored = _hash_descriptions(review)
            checks.append(
                Check(
                    "The stored API descriptions are the signed ones.",
                    all(hashes == stored for hashes in signed_hashes),
                )
            )
    return VerifiedReview(review, tuple(checks), sign_offs)


def _hash_descriptions(review: Review) -> dict[str, str]:
    contents = Description.objects.for_revision(review.revision).values_list("name", "content")
    return {name: hashlib.sha256(content).hexdigest() for name, content in contents}


def _check_sign_off(review: Review, sign_off: SignOff) -> list[Check]:
    is_genuine = signing.verify(sign_off.signed_bytes, key_id=sign_off.key_id, signature=sign_off.signature)
    is_bound = sign_off.content_hash == review.content_hash and all(
        review.section_hashes.get(section) == digest for section, digest in sign_off.section_hashes.items()
    )
    return [
        Check("The signature was made with a published key and covers this statement.", is_genuine),
        Check("It covers this record and its sections.", is_bound),
    ]


def _check_release(release: Release) -> list[Check]:
    body = bytes(release.body)
    return [
        Check("The bytes have the hash in the ETag.", hashlib.sha256(body).hexdigest() == release.sha256),
        Check(
            "The signature was made with a published key and covers these bytes.",
            signing.verify(body, key_id=release.key_id, signature=release.signature),
        ),
    ]
