"""The request that each start of the demo prints."""

import json
from pathlib import Path

DEPLOYMENT = "order-service/production"
PATH = "api/v1/settings/orders-to-payments"


def describe_first_request(access_file: Path, url: str) -> str:
    """Return "" without the demo, and if users have deleted its system."""
    if not access_file.exists():
        return ""
    token = json.loads(access_file.read_text())["tokens"].get(DEPLOYMENT)
    if token is None:
        return ""
    return (
        f"\nRead the order service's signed settings. {url}api/docs/ has the rest of the API.\n"
        f'  curl -i -H "Authorization: Bearer {token}" {url}{PATH}\n'
    )
