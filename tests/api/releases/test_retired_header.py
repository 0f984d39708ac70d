"""Each response with an integration's settings says that it is retired, whatever the protocol."""

import re

from api.plain_views import PLAIN_VIEWS
from registry.authoring import lifecycle

SLUG = "orders-to-payments"
PLACES = {
    **dict.fromkeys(("slug", "name", "key"), SLUG),
    "dialect": "nginx",
    "profiles": "default",
    "label": "main",
    "joined": f"{SLUG}-default",
    "form": "yml",
}
WITHOUT_SETTINGS = ("/api/v1/settings/stream",)


def read_headers(service) -> dict[str, str | None]:
    headers = {}
    for view in PLAIN_VIEWS:
        if not view.needs_token or view.path in WITHOUT_SETTINGS:
            continue
        path = re.sub(r"\{(\w+)\}", lambda match: PLACES[match[1]], view.path)
        response = service.generic(view.method, path)
        repeated = service.generic(view.method, path, headers={"If-None-Match": response["ETag"]})
        assert (response.status_code, repeated.status_code) == (200, 304), path
        headers[path] = response.get("X-Settings-Retired")
        headers[f"{path} again"] = repeated.get("X-Settings-Retired")
    version = service.post("/v3/discovery:routes", {}, "application/json").json()["version_info"]
    confirmed = service.post("/v3/discovery:routes", {"version_info": version}, "application/json")
    assert confirmed.status_code == 304
    return headers | {"Envoy's own version": confirmed.get("X-Settings-Retired")}


def test_every_protocol_names_a_retired_integration(service, approved, ann):
    assert set(read_headers(service).values()) == {None}
    lifecycle.retire(approved, by=ann, reason="Replaced.")
    headers = read_headers(service)
    assert headers == dict.fromkeys(headers, SLUG)
