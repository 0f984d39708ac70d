"""The rows of each table that an external user sees.

Rows that belong to an integration are visible with it. A table without a rule appears empty.
"""
# ruff: noqa: S608 - the only value in these statements is the integer ID of a user

from functools import cache

from django.apps import apps
from django.db.models import Model
from django.db.models.expressions import RawSQL

from registry.design.record.findings import MAX_OTHERS
from registry.models import DeadLetterSource, Integration, Person

_OWN_INTEGRATIONS = """
    SELECT integration.id FROM public.registry_membership membership
    JOIN public.registry_team team ON team.id = membership.team_id
    JOIN public.registry_indexedparty party ON party.team_slug = team.slug
    JOIN public.registry_revision revision ON revision.id = party.revision_id
    JOIN public.registry_integration integration ON integration.id = revision.integration_id
    WHERE membership.person_id = {person} AND revision.id IN (integration.current_id, integration.in_force_id)
    UNION ALL SELECT integration_id FROM public.registry_review, public.registry_membership membership
    JOIN public.registry_team team ON team.id = membership.team_id
    WHERE state = 'open' AND requirement ? 'teams' AND membership.person_id = {person}
    AND jsonb_path_query_array(requirement, '$.teams.*.teams[*]') ? team.slug
    UNION ALL SELECT id FROM public.registry_integration WHERE owner_id = {person}
    UNION ALL SELECT id FROM public.registry_integration WHERE created_by_id = {person} AND in_force_id IS NULL
"""
SETS = f"""
    scope_integration AS MATERIALIZED (
        SELECT id, slug FROM public.registry_integration WHERE id IN ({_OWN_INTEGRATIONS})),
    scope_party AS MATERIALIZED (
        SELECT DISTINCT system_slug, team_slug FROM public.registry_indexedparty WHERE revision_id IN (
            SELECT id FROM public.registry_revision WHERE integration_id IN (SELECT id FROM scope_integration))),
    scope_membership AS MATERIALIZED (SELECT team_id FROM public.registry_membership WHERE person_id = {{person}}),
    scope_system AS MATERIALIZED (
        SELECT id, slug, team_id FROM public.registry_system WHERE slug IN (SELECT system_slug FROM scope_party)
        UNION SELECT id, slug, team_id FROM public.registry_system WHERE team_id IN (TABLE scope_membership)),
    scope_team AS MATERIALIZED (
        SELECT id, slug FROM public.registry_team WHERE is_platform OR is_privacy OR is_security
        OR slug IN (SELECT team_slug FROM scope_party)
        OR id IN (TABLE scope_membership UNION SELECT team_id FROM scope_system))
"""
"""Sets that the rules refer to. PostgreSQL computes only those that a statement uses."""

_OF_INTEGRATION = "integration_id IN (SELECT id FROM scope_integration)"
_OF_CHAIN = "chain IN (SELECT slug FROM scope_integration)"
_OWN_SOURCE = f"({_OF_INTEGRATION} OR team_id IN (TABLE scope_membership))"
_SOURCES = f"FROM public.registry_deadlettersource WHERE {_OWN_SOURCE}"
_ENTRY = f"""({_OF_INTEGRATION} OR integration_id IS NULL AND (kind = 'environment' OR pointer IN (
    SELECT 'system/' || slug FROM scope_system UNION ALL SELECT 'team/' || slug FROM scope_team)))"""
_SURVEY_FINDING = f"""{_OF_INTEGRATION} AND jsonb_array_length(elsewhere) < {MAX_OTHERS} AND NOT EXISTS (
    SELECT FROM jsonb_array_elements(elsewhere) other
    WHERE other ->> 'integration' NOT IN (SELECT slug FROM scope_integration))"""
_CHANGE_SETS = f"""SELECT id FROM public.registry_changeset WHERE author_id = {{person}}
    UNION ALL SELECT change_set_id FROM public.registry_changesetentry
    WHERE review_id IS NOT NULL AND {_OF_INTEGRATION}"""
_OWN_SYSTEMS = "SELECT slug FROM public.registry_system WHERE team_id IN (TABLE scope_membership)"
# Not `scope_party`, because anybody can name any system in a draft.
_OWN_TRAFFIC = f"""({_OF_INTEGRATION} OR integration_id IS NULL
    AND consumer IN ({_OWN_SYSTEMS}) AND provider IN (SELECT slug FROM scope_system))"""
_NOTICE = f"""person_id = {{person}} AND CASE
    WHEN starts_with(url, '/integrations/') THEN split_part(url, '/', 3) IN (SELECT slug FROM scope_integration)
    WHEN starts_with(url, '/change-sets/') THEN split_part(url, '/', 3) IN (SELECT id::text FROM ({_CHANGE_SETS}) own)
    WHEN starts_with(url, '/dead-letters/redrives/') THEN split_part(url, '/', 4) IN (
        SELECT id::text FROM public.registry_redrivejob WHERE source_id IN (SELECT id {_SOURCES}))
    WHEN url ~ '^/dead-letters/[0-9]+/' THEN split_part(url, '/', 3) IN (SELECT id::text {_SOURCES})
    ELSE true END"""

CONDITIONS = {
    "registry_integration": "id IN (SELECT id FROM scope_integration)",
    "registry_event": _OF_CHAIN,
    "registry_chainhead": _OF_CHAIN,
    "registry_chaincheckpoint": _OF_CHAIN,
    "registry_system": "id IN (SELECT id FROM scope_system)",
    "registry_instance": "system_id IN (SELECT id FROM scope_system)",
    "registry_team": "id IN (SELECT id FROM scope_team)",
    "registry_membership": "team_id IN (SELECT id FROM scope_team)",
    "registry_tag": f"id IN (SELECT tag_id FROM public.registry_tagging WHERE {_OF_INTEGRATION})",
    "registry_broker": f"""id IN (SELECT broker_id {_SOURCES}) OR slug IN (
        SELECT topic.broker FROM public.registry_indexedtopic topic
        JOIN public.registry_revision revision ON revision.id = topic.revision_id WHERE {_OF_INTEGRATION})""",
    "registry_messageschema": f"broker_id IN (SELECT broker_id {_SOURCES})",
    "registry_consumerlag": f"""topic IN (
        SELECT topic.name FROM public.registry_indexedtopic topic
        JOIN public.registry_revision revision ON revision.id = topic.revision_id WHERE {_OF_INTEGRATION})""",
    "registry_ledger": f"source_id IN (SELECT id {_SOURCES})",
    "registry_searchentry": _ENTRY,
    "registry_searchword": f"""EXISTS (
        SELECT FROM public.registry_searchentry WHERE vector @@ quote_literal(text)::tsquery AND {_ENTRY})""",
    "registry_surveyfinding": _SURVEY_FINDING,
    "registry_provideranswer": "false",
    "registry_reorganisation": "false",
    "registry_measurement": _OWN_TRAFFIC,
    "registry_unservedday": "system_id IN (SELECT id FROM scope_system WHERE team_id IN (TABLE scope_membership))",
    "registry_unservedtotal": "false",
    "registry_reviewedcalls": f"""review_id IN (SELECT id FROM public.registry_review WHERE {_OF_INTEGRATION})
        AND (system_slug = '' OR system_slug IN ({_OWN_SYSTEMS}))""",
    "registry_observation": _OWN_TRAFFIC,
    **dict.fromkeys(
        (
            "registry_telemetryserver",
            "registry_rulereading",
            "registry_loadedrules",
            "registry_alertmanager",
            "registry_loadedroutes",
            "registry_alertingtoken",
            "registry_alerttest",
            "registry_observedpair",
            "registry_observedday",
            "registry_leftoutcalls",
            "registry_observedtopic",
            "registry_namerule",
        ),
        "false",
    ),
    "registry_changeset": f"id IN ({_CHANGE_SETS})",
    "registry_changesetrun": f"change_set_id IN ({_CHANGE_SETS})",
    "registry_announceddeprecation": "false",
    "registry_storedcondition": f"{_OF_INTEGRATION} AND NOT is_internal",
    # The newest one says whether the worker runs.
    "registry_judgement": f"""({_OF_INTEGRATION}
        OR id = (SELECT id FROM public.registry_judgement ORDER BY judged_at DESC LIMIT 1))""",
    "registry_configurationbase": "false",
    "registry_disruption": "false",
    "registry_disruptionwatch": "false",
    "registry_inboxwatch": "false",
    "registry_savedview": "owner_id = {person}",
    "registry_listpreference": "person_id = {person}",
    "registry_sheetchoices": "person_id = {person}",
    "registry_notice": _NOTICE,
    "registry_token": "person_id = {person}",
    "registry_formeridentity": "person_id = {person}",
    "registry_upload": "person_id = {person}",
    "registry_importrun": "upload_id IN (SELECT key FROM public.registry_upload WHERE person_id = {person})",
    **dict.fromkeys(
        ("registry_authenticatorapp", "registry_passkey", "registry_recoverycode", "registry_signin"),
        "person_id = {person}",
    ),
    **dict.fromkeys(
        ("registry_webhook", "registry_delivery", "registry_deliveryattempt", "registry_outboxmessage"), "false"
    ),
}
QUERIES = {
    "registry_survey": f"""
        SELECT id, taken_at, covers, (SELECT count(*) FROM scope_integration) AS integrations,
            (SELECT count(*) FROM public.registry_surveyfinding WHERE {_SURVEY_FINDING}) AS found
        FROM public.registry_survey""",
}
"""Tables with totals over all integrations, which are counted again."""
SHARED = frozenset(
    {
        "registry_accesspolicy",
        "registry_approvalrule",
        "registry_attachedfile",
        "registry_customfield",
        "registry_databasemark",
        "registry_delegation",
        "registry_environment",
        "registry_houserule",
        "registry_organisation",
        "registry_person",
        "registry_person_groups",
        "registry_person_user_permissions",
        "registry_releasecounter",
        "registry_withholding",
    }
)
"""Tables that are visible in full. Any row may name a user, so lists of users have a limit of their own: `people`."""


def select_own_integrations(person: Person) -> RawSQL:
    """Select the IDs of the integrations that one of the user's teams is party to or is asked to sign, that the user
    owns, or that the user created and that are not approved yet.
    """
    return RawSQL(_OWN_INTEGRATIONS.format(person=int(person.pk)), ())  # noqa: S611


def select_visible_ids() -> RawSQL:
    """In a query for users, select the IDs of an external user's own integrations, and null for all others."""
    own_ids = _OWN_INTEGRATIONS.format(person="registry_person.id")
    return RawSQL(f"CASE WHEN registry_person.is_external THEN ARRAY({own_ids}) END", ())  # noqa: S611


@cache
def build_visible_row_queries() -> dict[str, str]:
    """Return the query that replaces each table, with `{person}` for the ID of the user."""
    conditions = {
        model._meta.db_table: build_condition(model) or "false" for model in list_limited_models()
    } | CONDITIONS
    return {table: f"SELECT * FROM public.{table} WHERE {where}" for table, where in conditions.items()} | QUERIES


def list_limited_models() -> list[type[Model]]:
    all_models = apps.get_app_config("registry").get_models(include_auto_created=True)
    return [model for model in all_models if model._meta.db_table not in SHARED]


def build_condition(model: type[Model]) -> str:
    """Return the condition that follows the shortest chain of required foreign keys to an integration or a source of
    dead letters, or "".
    """
    if model is DeadLetterSource:
        return _OWN_SOURCE
    conditions = []
    for field in model._meta.fields:
        parent = field.related_model
        if field.null or not isinstance(parent, type):
            continue
        if parent is Integration:
            return f"{field.column} IN (SELECT id FROM scope_integration)"
        if parent_condition := build_condition(parent):
            keys = f"SELECT {parent._meta.pk.column} FROM public.{parent._meta.db_table} WHERE {parent_condition}"
            conditions.append(f"{field.column} IN ({keys})")
    return min(conditions, key=lambda condition: condition.count("SELECT"), default="")
