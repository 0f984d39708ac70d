"""Reads the registry's metrics."""

from django.test import Client
from prometheus_client.parser import text_string_to_metric_families


def scrape_metrics(client: Client) -> dict[str, float]:
    text = client.get("/metrics").content.decode()
    return {
        f"{sample.name}{{{','.join(f'{k}={v}' for k, v in sample.labels.items())}}}": sample.value
        for family in text_string_to_metric_families(text)
        for sample in family.samples
    }
