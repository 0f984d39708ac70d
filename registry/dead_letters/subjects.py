"""How the audit log names a source."""

from registry.models import DeadLetterSource


def format_subject(source: DeadLetterSource) -> str:
    """Return the subject of audit events about this source."""
    return f"{source.owner_subject}/{source.broker.environment.slug}/source/{source.pk}"
