"""Users stay signed in when the registry is upgraded."""

from django.test import Client

from registry.models import Person

ORIGINAL_BACKEND_PATH = "registry.services.passwords.CountedSignIn"


def test_sessions_with_the_original_backend_path_stay_valid(client: Client, ann: Person) -> None:
    client.force_login(ann, backend=ORIGINAL_BACKEND_PATH)
    assert client.get("/account/").status_code == 200
