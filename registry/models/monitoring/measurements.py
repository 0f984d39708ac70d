"""What other features ask about the last week of telemetry."""

from datetime import datetime

from django.db.models import OuterRef, QuerySet

from .observations import Measurement


def select_called_since(integration: int | OuterRef, since: datetime) -> QuerySet[Measurement]:
    return Measurement.objects.filter(integration=integration, called_at__gte=since)


def select_settled(integration_id: int | None) -> QuerySet[Measurement]:
    """Select the loads in production that rules may use, the highest last."""
    measurements = Measurement.objects.filter(integration=integration_id, environment__is_production=True)
    return measurements.filter(settled_per_minute__gt=0).order_by("settled_per_minute")


def list_source_names(integration_id: int, environment_id: int) -> list[str]:
    measurements = Measurement.objects.filter(integration=integration_id, environment=environment_id)
    return list(measurements.values_list("source", flat=True))
