"""Shows who signed a document, and whether it, its signatures and its releases are unchanged."""

from collections.abc import Iterable
from typing import Any

from django.core.management.base import BaseCommand, CommandError, CommandParser

from registry.models import Release, Review
from registry.quantities.plurals import format_count
from registry.services.review import verification
from registry.services.review.verification import Check, Verification


class Command(BaseCommand):
    help = "Checks everything known of a content hash, a release's hash or an ETag; with --all, of every review."

    def add_arguments(self, parser: CommandParser) -> None:
        parser.add_argument("hash", nargs="?", default="", help="a SHA-256 in hex, or an ETag such as 17-3fa…")
        parser.add_argument("--all", action="store_true", help="every review and every release")

    def handle(self, *args: Any, **options: Any) -> None:
        if options["all"]:
            self._all()
            return
        digest = verification.extract_hash(options["hash"])
        if not digest:
            raise CommandError("Give a hash of 64 hex digits, an ETag, or --all.")
        found = verification.verify(digest)
        if not found.is_known:
            raise CommandError(f"Nothing found for {digest}.")
        self._tell(found)
        if not found.is_genuine:
            raise CommandError("Some content differs from what was signed.")
        self.stdout.write("Unchanged since it was signed.")

    def _tell(self, found: Verification) -> None:
        self.stdout.write(f"Record {found.content_hash}")
        for each in found.reviews:
            review = each.review
            what = f"{review.integration.slug} {review.revision.version}, round {review.round}"
            self.stdout.write(f"{what}: {review.get_state_display()}")
            self._checks(each.checks)
            for signed in each.sign_offs:
                sign_off = signed.sign_off
                carried = ", carried over from an earlier round" if sign_off.carried_signature else ""
                void = "" if sign_off.voided_at is None else f", void: {sign_off.void_reason}"
                who = f"{sign_off.get_role_display()}: {sign_off.full_name}"
                at = f"{sign_off.signed_at:%Y-%m-%d %H:%M} UTC"
                self.stdout.write(f"  {who}, {at}{carried}{void}\n    “{sign_off.meaning}”")
                self._checks(signed.checks)
        for made in found.releases:
            now = ", in force" if made.is_in_force else ""
            self.stdout.write(f"Release {made.release.number} in {made.release.environment.slug}{now}")
            self._checks(made.checks)

    def _checks(self, checks: Iterable[Check]) -> None:
        for each in checks:
            self.stdout.write(f"    {'ok   ' if each.holds else 'WRONG'} {each.text}")

    def _all(self) -> None:
        hashes = set(Review.objects.values_list("content_hash", flat=True))
        hashes |= set(Release.objects.values_list("content_hash", flat=True))
        wrong = [digest for digest in sorted(hashes) if not verification.verify(digest).is_genuine]
        for digest in wrong:
            self.stderr.write(f"{digest} differs from what was signed")
        versions = format_count(len(hashes), "version")
        if wrong:
            raise CommandError(
                f"{len(wrong)} of {versions} {'differs' if len(wrong) == 1 else 'differ'} from what was signed."
            )
        self.stdout.write(f"{versions}, all unchanged since they were signed.")
