"""Writes the database's passwords for compose.try.yml into a volume. Existing passwords are kept."""

import sys
from pathlib import Path

from server.config.environment import load_or_create_secret


def write_passwords(folder: Path) -> None:
    owner_password = load_or_create_secret(folder / "postgres_password")
    app_password = load_or_create_secret(folder / "app_password")
    (folder / "database.env").write_text(
        f"DATABASE_URL=postgresql://registry:{owner_password}@postgres:5432/registry\n"
        f"APP_DATABASE_URL=postgresql://registry_app:{app_password}@postgres:5432/registry\n",
        encoding="ascii",
    )
    # PostgreSQL's container has another user. Nothing else mounts the volume.
    folder.chmod(0o755)
    (folder / "postgres_password").chmod(0o644)


if __name__ == "__main__":
    write_passwords(Path(sys.argv[1]))
