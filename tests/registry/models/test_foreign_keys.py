"""The database enforces each relation, and what may be deleted still can be, with the application's role."""

import re

import pytest
from django.apps import apps
from django.db import connection
from django.db.models import CASCADE, ForeignObjectRel
from model_bakery import baker

from registry import models
from registry.authoring import corrections, revisions
from registry.catalog import entries, removal
from registry.change_sets import previews
from registry.review import reviews, threads
from tests.drafts import save_section

FOREIGN_KEYS = """
    SELECT conrelid::regclass::text, attname, confrelid::regclass::text, confdeltype = 'c'
    FROM pg_constraint JOIN pg_attribute ON attrelid = conrelid AND attnum = conkey[1] WHERE contype = 'f'
"""


def select(statement):
    with connection.cursor() as cursor:
        cursor.execute(statement)
        return cursor.fetchall()


def test_every_relation_has_a_constraint(db):
    constraints = {(table, column, parent) for table, column, parent, _ in select(FOREIGN_KEYS)}
    for model in apps.get_app_config("registry").get_models():
        for field in model._meta.concrete_fields:
            if field.related_model and model._meta.managed:
                assert (model._meta.db_table, field.column, field.related_model._meta.db_table) in constraints


def list_cascading_tables(*roots):
    deleted_models = list(roots)
    for model in deleted_models:
        for relation in model._meta.get_fields(include_hidden=True):
            is_cascading = isinstance(relation, ForeignObjectRel) and relation.on_delete is CASCADE
            if is_cascading and relation.related_model not in deleted_models:
                deleted_models.append(relation.related_model)
    return {model._meta.db_table for model in deleted_models}


def test_nothing_outlives_the_reviews_that_the_database_deletes(db):
    """Django's cascades don't start from rows that a function in the database has deleted."""
    [(function,)] = select("SELECT prosrc FROM pg_proc WHERE proname = 'registry_delete_reviews_of_proposal'")
    emptied_tables = set(re.findall(r"DELETE FROM (\w+)", function))
    handled_tables = emptied_tables | list_cascading_tables(models.Integration, models.Revision)
    remaining_tables = set()
    for table, _, parent, cascades in select(FOREIGN_KEYS):
        if parent in emptied_tables and table not in handled_tables and not cascades:
            remaining_tables.add(table)
    assert remaining_tables == {"registry_reviewedcalls"}, "only approved reviews have these, and they stay"


def add_to_change_set(integration, by, review=None):
    change_set = baker.make(models.ChangeSet, created_by=by, author=by)
    run = baker.make(models.ChangeSetRun, change_set=change_set, by=by, finished_at=change_set.created_at)
    entry = baker.make(models.ChangeSetEntry, change_set=change_set, integration=integration, review=review)
    baker.make(models.ChangeSetStep, run=run, entry=entry)
    return change_set


def edit(draft, by):
    save_section(draft, "consistency", {"model": "strong"}, by=by, if_match=draft.etag)
    assert draft.edits.exists()


@pytest.mark.long("authoring")
def test_a_proposal_is_deleted_with_all_that_refers_to_it(review, ann, cora, sign):
    integration = review.integration
    sign(review, "consumer_lead")
    thread = threads.open_thread(review.revision, path="sla", text="Why?", by=cora)
    baker.make(models.CommentVersion, comment=thread.comments.get())
    reviews.withdraw(review, by=ann, reason="Not needed")
    edit(models.Revision.objects.get(), ann)
    add_to_change_set(integration, ann, review)
    models.ReviewCheck.objects.get_or_create(review=review, defaults={"checked_at": review.submitted_at})
    baker.make(models.Handover, integration=integration)

    corrections.delete(integration, by=ann)

    connection.check_constraints()
    assert not models.Integration.objects.exists() and models.ChangeSet.objects.exists()


def test_an_edited_draft_is_discarded(approved, ann):
    draft = revisions.start_draft(approved, by=ann)
    edit(draft, ann)
    corrections.discard_draft(draft, by=ann)
    connection.check_constraints()
    assert not models.Revision.objects.filter(pk=draft.pk).exists()


def test_a_change_set_is_discarded_without_its_records(approved, ann):
    previews.discard(add_to_change_set(approved, ann), by=ann)
    connection.check_constraints()
    assert not models.ChangeSet.objects.exists() and models.Integration.objects.exists()


def test_an_environment_is_deleted_while_a_promotion_waits_for_it(approved, ada):
    environment = entries.save_environment(slug="qa", name="QA", by=ada)
    baker.make(models.PendingPromotion, environment=environment, integration=approved, revision=approved.in_force)
    removal.delete_environment(environment, by=ada)
    connection.check_constraints()
    assert not models.Environment.objects.filter(slug="qa").exists()
