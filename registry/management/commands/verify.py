"""Shows who signed a document, and whether it, its signatures and its releases are unchanged."""

from collections.abc import Iterable
from typing import Any

from django.core.management.base import CommandError, CommandParser

from registry.design.phrases import format_count
from registry.management.base import RegistryCommand
from registry.models import Release, Review
from registry.review import verification
from registry.review.verification import Check, Verification


class Command(RegistryCommand):
    help = "Checks everything known of a content hash, a release's hash or an ETag; with --all, of every review."

    def add_arguments(self, parser: CommandParser) -> None:
        parser.add_argument("hash", nargs="?", default="", help="a SHA-256 in hex, or an ETag such as 17-3fa…")
        parser.add_argument("--all", action="store_true", help="every review and every release")

    def handle(self, *args: Any, **options: Any) -> None:
        if options["all"]:
            self._verify_all()
            return
        digest = verification.extract_hash(options["hash"])
        if not digest:
            raise CommandError("Give a hash of 64 hex digits, an ETag, or --all.")
        outcome = verification.verify(digest)
        if not outcome.is_known:
            raise CommandError(f"Nothing found for {digest}.")
        self._print_verification(outcome)
        if not outcome.is_genuine:
            raise CommandError("Some content differs from what was signed.")
        self.stdout.write("Unchanged since it was signed.")

    def _print_verification(self, outcome: Verification) -> None:
        self.stdout.write(f"Record {outcome.content_hash}")
        for verified_review in outcome.reviews:
            review = verified_review.review
            title = f"{review.integration.slug} {review.revision.version}, round {review.round}"
            self.stdout.write(f"{title}: {review.get_state_display()}")
            self._print_checks(verified_review.checks)
            for verified_sign_off in verified_review.sign_offs:
                sign_off = verified_sign_off.sign_off
                carried = ", carried over from an earlier round" if sign_off.carried_signature else ""
                void = "" if sign_off.voided_at is None else f", void: {sign_off.void_reason}"
                who = f"{sign_off.get_role_display()}: {sign_off.signed_name}"
                at = f"{sign_off.signed_at:%Y-%m-%d %H:%M} UTC"
                self.stdout.write(f"  {who}, {at}{carried}{void}\n    “{sign_off.meaning}”")
                self._print_checks(verified_sign_off.checks)
        for verified_release in outcome.releases:
            suffix = ", in force" if verified_release.is_in_force else ""
            self.stdout.write(
                f"Release {verified_release.release.number} in {verified_release.release.environment.slug}{suffix}"
            )
            self._print_checks(verified_release.checks)

    def _print_checks(self, checks: Iterable[Check]) -> None:
        for check in checks:
            self.stdout.write(f"    {'ok   ' if check.holds else 'WRONG'} {check.text}")

    def _verify_all(self) -> None:
        hashes = set(Review.objects.values_list("content_hash", flat=True))
        hashes |= set(Release.objects.values_list("content_hash", flat=True))
        bad_hashes = [digest for digest in sorted(hashes) if not verification.verify(digest).is_genuine]
        for digest in bad_hashes:
            self.stderr.write(f"{digest} differs from what was signed")
        versions = format_count(len(hashes), "version")
        if bad_hashes:
            raise CommandError(
                f"{len(bad_hashes)} of {versions} {'differs' if len(bad_hashes) == 1 else 'differ'} from what "
                "was signed."
            )
        self.stdout.write(f"{versions}, all unchanged since they were signed.")
