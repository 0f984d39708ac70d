"""The registry's database role can't change the history."""

import pytest
from django.core.management import CommandError, call_command
from django.db import DatabaseError, connection, transaction

from registry.audit import integrity
from registry.authoring import integrations
from registry.dead_letters import restore_detection
from registry.models import Event, Integration, Person
from tests import sample_data

TAMPERING = [
    "UPDATE registry_event SET actor_name = 'Somebody Else' WHERE sequence = 2",
    "UPDATE registry_event SET hash = previous_hash",
    "DELETE FROM registry_event WHERE sequence = 2",
    "TRUNCATE registry_event",
    "ALTER TABLE registry_event DISABLE TRIGGER ALL",
    "DROP TRIGGER event_never_changes ON registry_event",
    "DROP TABLE registry_event",
    "ALTER TABLE registry_event RENAME TO registry_old_event",
    "SET LOCAL session_replication_role = replica",
    "CREATE OR REPLACE FUNCTION registry_event_chain() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NEW; END $$",
    "CREATE FUNCTION public.quiet() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$",
    "UPDATE registry_chainhead SET sequence = sequence - 1",
    "DELETE FROM registry_chainhead",
    "INSERT INTO registry_chainhead (chain, sequence, hash) VALUES ('another', 7, '')",
    "UPDATE registry_release SET body = 'x'",
    "DELETE FROM registry_release",
    "UPDATE registry_signoff SET printed_name = 'Somebody Else'",
    "UPDATE registry_signoff SET content_hash = repeat('0', 64)",
    "DELETE FROM registry_signoff",
    "TRUNCATE registry_signoff CASCADE",
    "UPDATE registry_review SET document = '{}'",
    "DELETE FROM registry_review",
    "UPDATE registry_revision SET document = '{}'",
    "DELETE FROM registry_revision",
    "SELECT registry_delete_reviews_of_proposal(id) FROM registry_integration",
    "DELETE FROM django_migrations",
    "ALTER ROLE CURRENT_USER SUPERUSER",
]


@pytest.mark.slow
@pytest.mark.parametrize("statement", TAMPERING)
def test_app_role_cannot_change_history(approved: Integration, statement: str) -> None:
    with connection.cursor() as cursor, pytest.raises(DatabaseError), transaction.atomic():
        cursor.execute(statement)
    assert integrity.verify().is_intact


def test_registry_works_with_the_app_role(approved: Integration, ann: Person) -> None:
    before = Event.objects.count()
    created = integrations.create(name="Another", slug="another", document=sample_data.build_document(), by=ann)
    assert Integration.objects.get(slug="another") == created
    assert (Event.objects.count(), integrity.verify().faults) == (before + 1, [])
    assert [restore_detection.pause_if_restored(), restore_detection.pause_if_restored()] == [False, False]


def test_superuser_and_owner_are_refused_as_app_role(as_owner: None) -> None:
    with connection.cursor() as cursor:
        cursor.execute("SELECT current_user")
        [owner] = cursor.fetchone()
    for role, problem in ((owner, "owns the tables"), ("postgres_super", "is a superuser")):
        with transaction.atomic(), connection.cursor() as cursor:
            if role != owner:
                cursor.execute(f"CREATE ROLE {role} SUPERUSER")
            with pytest.raises(CommandError, match=problem):
                call_command("grant_app_role", role=role)
            transaction.set_rollback(True)


def test_command_without_a_role_names_the_setting(as_owner: None) -> None:
    with pytest.raises(CommandError, match="Set APP_DATABASE_URL"):
        call_command("grant_app_role")
