"""Runs a real OpenID Connect provider. Its sign-in page accepts any password."""

import json
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tests.tools import HERE, _find_node


@dataclass(frozen=True, slots=True)
class IdentityProvider:
    issuer: str
    accounts: Path

    def knows(self, subject: str, **claims: Any) -> None:
        self.accounts.write_text(json.dumps(json.loads(self.accounts.read_text()) | {subject: claims}))

    def configure(self, settings: Any, groups: dict[str, list[str]]) -> None:
        settings.OIDC_ISSUER, settings.OIDC_NAME, settings.OIDC_GROUPS = self.issuer, "Acme ID", groups
        settings.OIDC_CLIENT_ID, settings.OIDC_CLIENT_SECRET = "registry", "secret"


@contextmanager
def run_provider(site: str, folder: Path) -> Iterator[IdentityProvider]:
    accounts, log = folder / "accounts.json", folder / "provider.log"
    accounts.write_text("{}")
    command = [_find_node("oidc-provider"), "oidc-provider.mjs", site, str(accounts)]
    with (
        log.open("w") as errors,
        subprocess.Popen(command, cwd=HERE, stdout=subprocess.PIPE, stderr=errors, text=True) as process,
    ):
        try:
            assert process.stdout is not None
            issuer = next((line.strip() for line in process.stdout if line.startswith("http://")), "")
            assert issuer, log.read_text()
            yield IdentityProvider(issuer, accounts)
        finally:
            process.kill()
