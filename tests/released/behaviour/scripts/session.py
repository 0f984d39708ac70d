"""A registry with people, a catalog and tokens."""

from pathlib import Path
from typing import Any

from django.test import Client
from integration_registry.__main__ import main

from registry.models import Membership, Revision
from registry.services.accounts import tokens
from registry.services.authoring import integrations
from registry.services.review import submitting
from tests import landscape, states

Answers = dict[str, Any]


class Session:
    def __init__(self, url: str, folder: Path) -> None:
        self.url = url
        self.folder = folder
        people = {name: states.create_person(name) for name in ("ada", "ann", "cora", "paul", "ivy", "zoe")}
        catalog = landscape.create_catalog(
            by=people["ada"], cora=people["cora"], paul=people["paul"], ivy=people["ivy"]
        )
        self.sign = states.build_signer(people)
        self.administrator = people["ada"]
        self.author = people["ann"]
        self.author.groups.add(landscape.get_group("on-call"), landscape.get_group("administrators"))
        Membership.objects.create(team=catalog.teams["platform"], person=self.author)
        _, self.token = tokens.issue_personal(name="ci", person=self.author, by=self.author)
        _, self.service_token = tokens.issue_service(
            name="pods",
            system=catalog.systems["order-service"],
            environment=catalog.environments["production"],
            by=people["ada"],
        )
        self.person = Client(headers={"Authorization": f"Bearer {self.token}"})
        self.service = Client(headers={"Authorization": f"Bearer {self.service_token}"})

    def approve(self, slug: str, document: dict[str, Any]) -> None:
        self.approve_draft(integrations.create(name=slug, slug=slug, document=document, by=self.author).current)

    def approve_draft(self, draft: Revision | None) -> None:
        """The API can't sign."""
        assert draft is not None
        self.sign(submitting.submit(draft, by=self.author, if_match=draft.etag, change_note="New", justification="Yes"))

    def run_command(self, command: str, *arguments: object, token: str = "") -> int:
        token_file = self.folder / "token"
        token_file.write_text(token or self.token)
        return main([*command.split(), *map(str, arguments), "--url", self.url, "--token-file", str(token_file)])

    def get(self, path: str) -> Any:
        response = self.person.get(f"/api/v1/{path}")
        assert response.status_code == 200, response.text
        return response.json()

    def post(self, path: str, **body: Any) -> Any:
        response = self.person.post(f"/api/v1/{path}", body, content_type="application/json")
        assert response.status_code in (200, 201), response.text
        return response.json()
