"""What an installation is called, and where its parts are."""

from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True)
class Plan:
    host: str
    port: int
    https_port: int
    user: str
    root: Path
    database_host: str
    redis_url: str | None
    certificate: Path | None
    certificate_key: Path | None
    old_settings: dict[str, str]
    """The settings of the installation that this one replaces."""

    def locate(self, usual_path: str) -> Path:
        return self.root / usual_path.removeprefix("/")

    @property
    def public_url(self) -> str:
        if self.https_port == 443:
            return f"https://{self.host}"
        return f"https://{self.host}:{self.https_port}"

    @property
    def certificate_files(self) -> tuple[Path, Path]:
        return (
            self.certificate or self.locate("/etc/registry/tls.crt"),
            self.certificate_key or self.locate("/etc/registry/tls.key"),
        )


@dataclass(frozen=True)
class File:
    path: Path
    text: str
    mode: int = 0o644
    """The group of a file is that of the registry's user if the mode is 0o640."""
