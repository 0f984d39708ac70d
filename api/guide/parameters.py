"""Describes the parameters that the generator finds by itself."""

from typing import Any

PATH_HELP = {
    "integrations/{slug}": "The slug of the integration.",
    "environments/{slug}": "The slug of the environment.",
    "teams/{slug}": "The slug of the team.",
    "systems/{slug}": "The slug of the system.",
    "house-rules/{slug}": "The slug of the house rule.",
    "custom-fields/{slug}": "The slug of the custom field.",
    "approval-rules/{key}": "The `id` of the approval rule.",
    "brokers/{key}": "The `id` of the broker.",
    "change-sets/{key}": "The `id` of the change set.",
    "comments/{key}": "The `id` of the comment.",
    "dead-letter-sources/{key}": "The `id` of the source.",
    "dead-letters/{key}": "The `id` of the source.",
    "letters/{key}": "The `id` of the dead letter.",
    "machine-tokens/{key}": "The `id` of the token.",
    "schedules/{key}": "The `id` of the scheduled release.",
    "overrides/{key}": "The `id` of the override.",
    "redrives/{key}": "The `id` of the redrive.",
    "rollouts/{key}": "The `id` of the rollout.",
    "service-tokens/{key}": "The `id` of the token.",
    "sources/{key}": "The `id` of the followed URL.",
    "threads/{key}": "The `id` of the thread.",
    "webhooks/{key}": "The `id` of the webhook.",
    "revisions/{version}": "A version such as 1.0, `draft` for the open one, or `in-force` for the approved one.",
    "topics/{topic}": "The name of the topic or queue.",
    "events/{event}": "The event type.",
    "people/{username}": "The username of the person or machine account.",
    "readers/{username}": "The username of the reader.",
    "verify/{digest}": "The content hash of a version, or the hash or ETag of a release, without quotes.",
    "attachments/{digest}": "The SHA-256 of the attachment, as in its record.",
    "descriptions/{name}": "The `name` of the API description.",
    "monitoring/{rendering}": "The kind of file, such as `prometheus-rules`.",
    "synthetic-checks/{environment}": "The slug of the environment.",
    "{environment}/{contract}": "The name of the contract.",
    "pacts/{consumer}": "The slug of the consuming system.",
    "{consumer}/{provider}": "The slug of the providing system.",
}
"""The help text of each path parameter, keyed by its name and the segment before it."""


def describe_parameters(method: str, path: str, operation: dict[str, Any]) -> None:
    for parameter in operation.get("parameters", ()):
        if "description" in parameter:
            continue
        if parameter["in"] == "path":
            placeholder = f"/{{{parameter['name']}}}"
            segment = path.partition(placeholder)[0].rpartition("/")[2]
            parameter["description"] = PATH_HELP.get(segment + placeholder, "")
        elif parameter["name"] == "format":
            has_effect = path.endswith("{version}") and method != "delete"
            parameter["description"] = "The answer's format, in place of `Accept`." if has_effect else "Has no effect."
