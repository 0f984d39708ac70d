"""Each start of the demo prints a request that works."""

import shlex

from registry.accounts import tokens
from registry.demo.access_file import write_access_file
from registry.models import Person, Token
from server.demo.first_request import describe_first_request


def test_the_request_returns_signed_settings_even_after_its_token_was_revoked(approved, ada, client, tmp_path):
    Person.objects.filter(pk=ada.pk).update(is_superuser=True)
    file = tmp_path / "access.json"
    assert describe_first_request(file, "/") == ""
    for _ in range(2):
        write_access_file(file)
        *_, header, url = shlex.split(describe_first_request(file, "/").splitlines()[-1])
        response = client.get(url, headers=dict([header.split(": ")]))
        assert response.json()["environment"] == "production" and response["X-Settings-Signature"]
        for token in Token.objects.all():
            tokens.revoke(token, by=ada)
