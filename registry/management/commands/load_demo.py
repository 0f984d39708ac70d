"""Loads the demo through the same services as users do, so that its events, signatures and releases are real."""

import time
from argparse import ArgumentParser
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import timedelta
from typing import Any

from django.conf import settings
from django.contrib.auth.hashers import PBKDF2PasswordHasher, make_password
from django.contrib.auth.models import Group
from django.core.management.base import CommandError
from django.db import transaction
from django.utils import timezone

from registry.accounts import tokens
from registry.authoring import integrations, labels, lifecycle, lists, revisions, surveys
from registry.catalog import entries
from registry.demo import files
from registry.demo.clock import set_clock_back
from registry.demo.dead_letters import load_dead_letters
from registry.demo.files import Step, Story
from registry.demo.live import load_live_state, report_instances
from registry.demo.traffic import load_past_traffic
from registry.management.base import RegistryCommand
from registry.models import Environment, Integration, OutboxMessage, Person, System, Team
from registry.monitoring.promises import storing
from registry.review import reviews, submitting
from registry.set_up import organisation

CATALOG_AGE, WRITING_TIME, LIFECYCLE_AGE = timedelta(days=95), timedelta(hours=20), timedelta(days=17)
SIGNING_TIME = timedelta(minutes=50)
"""The time between two signatures."""
REPORTED_ONCE_NOTE = "Instances reported once, just now. No one runs them, so after 90 seconds they count as silent."


class Command(RegistryCommand):
    help = "Load the demo landscape: people, teams, systems, and integrations in every state. What is there is kept."
    stealth_options = ("load_history",)  # `make run` replaces that step, to do it once people can sign in

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("--if-empty", action="store_true", help="do nothing where there are integrations already")
        parser.add_argument("--yes-this-is-a-demo", action="store_true", help="load it with MODE=production, too")
        parser.add_argument(
            "--with-traffic", action="store_true", help="add the past traffic that the demo's running services continue"
        )

    def handle(self, *args: Any, **options: Any) -> None:
        if settings.PRODUCTION and not options["yes_this_is_a_demo"]:
            raise CommandError(
                "This is a production registry, and everyone in the demo has a well-known password. "
                "For a public demo, add --yes-this-is-a-demo."
            )
        if options["if_empty"] and Integration.objects.exists():
            self.stdout.write("There are integrations already; nothing was loaded.")
            return
        started_at = time.monotonic()
        with use_fast_password_hash():
            loaded_count = self.load(
                options.get("load_history", load_past_traffic), with_traffic=options["with_traffic"]
            )
        surveys.run()
        storing.refresh()
        self.stdout.write(
            f"Loaded {loaded_count} integrations in {time.monotonic() - started_at:.1f} s."
            if loaded_count
            else "All there."
        )

    def load(self, load_history: Callable[[], None], *, with_traffic: bool) -> int:
        people = load_people()
        if not Team.objects.filter(slug="checkout").exists():
            with set_clock_back(CATALOG_AGE):
                load_catalog(people)
            self.stdout.write(f"People, teams, systems and environments: {len(people)} people")
        existing_slugs = set(Integration.objects.values_list("slug", flat=True))
        missing = [story for story in files.load_stories() if story.slug not in existing_slugs]
        for story in missing:
            integration = load_story(story, people)
            newest = integration.current
            assert newest
            self.stdout.write(f"{integration.name}: {newest.version} {newest.get_state_display().lower()}")
        if not existing_slugs:
            organisation.set_rules(**organisation.FIRST_RULES, by=people["ivy"])
            load_live_state(people)
            if with_traffic:
                load_history()
                for story in files.load_observed_stories():
                    load_story(story, people)
            else:
                report_instances(files.load_live_config())
                self.stdout.write(REPORTED_ONCE_NOTE)
            load_dead_letters(people, self.stdout.write)
            self.issue_tokens(people["ivy"])
            # The self-check would take the e-mails of the made-up past for months overdue.
            OutboxMessage.objects.waiting().update(created_at=timezone.now(), next_attempt_at=timezone.now())
        return len(missing)

    def issue_tokens(self, by: Person) -> None:
        production = Environment.objects.get(slug="production")
        self.stdout.write("Tokens for production, shown only now (Account issues others):")
        for system in System.objects.filter(slug__in=files.load_catalog()["tokens"]):
            _, plaintext = tokens.issue_service(
                name=f"{system.name}, demo", system=system, environment=production, by=by
            )
            self.stdout.write(f"  {system.slug}  {plaintext}")


@contextmanager
def use_fast_password_hash() -> Iterator[None]:
    """Use a fast password hash while the demo is loaded. About fifty signatures each check a password, which would take
    a minute with the full hash.

    Afterwards, all users have full hashes again.
    """
    iterations = PBKDF2PasswordHasher.iterations
    demo_people = Person.objects.filter(username__in=[person.username for person in files.load_people()])
    old_passwords = dict(demo_people.values_list("pk", "password"))
    PBKDF2PasswordHasher.iterations = 1
    try:
        yield
    finally:
        PBKDF2PasswordHasher.iterations = iterations
        for key, password in old_passwords.items():
            Person.objects.filter(pk=key).update(password=password)
        # Use the same hash for all users, because hashing is slow and this is only a demo.
        demo_people.exclude(pk__in=old_passwords).update(password=make_password(files.load_password()))


@transaction.atomic
def load_people() -> dict[str, Person]:
    """Return all users by username. Creates the missing ones, and leaves existing ones unchanged."""
    password = make_password(files.load_password())
    for demo_person in files.load_people():
        first, _, last = demo_person.name.partition(" ")
        person, is_new = Person.objects.get_or_create(
            username=demo_person.username,
            defaults={
                "first_name": first,
                "last_name": last,
                "email": f"{demo_person.username}@groenmarkt.example",
                "password": password,
                "date_joined": timezone.now() - timedelta(days=365),
                "is_staff": demo_person.staff,
                "is_superuser": demo_person.staff,
                "is_external": demo_person.external,
            },
        )
        if is_new:
            person.groups.set(Group.objects.filter(name__in=demo_person.groups))
    return {person.username: person for person in Person.objects.all()}


@transaction.atomic
def load_catalog(people: dict[str, Person]) -> None:
    catalog, by = files.load_catalog(), people["ivy"]
    for team_data in catalog["teams"]:
        lead, *members = (people[username] for username in team_data.pop("people"))
        entries.save_team(**team_data, leads=[lead], members=members, by=by)
    teams = {team.slug: team for team in Team.objects.all()}
    for system_data in catalog["systems"]:
        entries.save_system(**system_data | {"team": teams[system_data["team"]]}, by=by)
    environments: dict[str, Environment] = {}
    for position, environment_data in enumerate(catalog["environments"]):
        source = environments.get(environment_data.pop("promoted_from", ""))
        environments[environment_data["slug"]] = entries.save_environment(
            **environment_data, promoted_from=source, position=position, by=by
        )
    for view_data in catalog["views"]:
        lists.save(**view_data, is_shared=True, by=people["ann"])


@transaction.atomic
def load_story(story: Story, people: dict[str, Person]) -> Integration:
    """Create an integration with all its versions, up to the state it has in the demo."""
    by = people[story.author]
    first, *later = story.steps
    with set_clock_back(timedelta(days=first.days_ago) + WRITING_TIME):
        integration = integrations.create(name=story.name, slug=story.slug, document=first.document, by=by)
    advance(integration, story, first, people)
    for step in later:
        with set_clock_back(timedelta(days=step.days_ago) + WRITING_TIME):
            draft = revisions.start_draft(integration, by=by)
            revisions.save(draft, step.document, by=by, if_match=draft.etag)
        advance(integration, story, step, people)
    with set_clock_back(timedelta(days=story.steps[-1].days_ago)):
        add_labels(integration, story, people)
    with set_clock_back(LIFECYCLE_AGE):
        if story.state == "deprecated":
            lifecycle.deprecate(integration, by=by, reason=story.reason)
        if story.state == "retired":
            lifecycle.retire(integration, by=by, reason=story.reason)
    integration.refresh_from_db()
    return integration


def add_labels(integration: Integration, story: Story, people: dict[str, Person]) -> None:
    by = people[story.author]
    if story.tags:
        labels.tag([integration.pk], story.tags, by=by)
    if story.is_running:
        labels.mark_running([integration.pk], is_running=True, by=by)
    if story.owner:
        labels.set_owner([integration.pk], people[story.owner], by=by)


def advance(integration: Integration, story: Story, step: Step, people: dict[str, Person]) -> None:
    """Submit and sign the draft, as far as the story says."""
    integration.refresh_from_db()
    draft = integration.current
    assert draft
    if step.reach == "draft":
        return
    signers = files.choose_signers(story, step)
    age = timedelta(days=step.days_ago) + SIGNING_TIME * len(signers)
    with set_clock_back(age):
        review = submitting.submit(
            draft,
            by=people[story.author],
            if_match=draft.etag,
            change_note=step.note,
            justifications=step.justifications,
        )
    for role, username in signers.items():
        age -= SIGNING_TIME
        if step.reach != "approved" and role not in step.signed:
            continue
        with set_clock_back(age):
            reviews.sign(
                review, role=role, by=people[username], password=files.load_password(), seen_hash=review.content_hash
            )
    integration.refresh_from_db()
