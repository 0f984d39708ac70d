"""Lists the users of the demo."""

from typing import Any

from registry.demo import files
from registry.management.base import RegistryCommand


class Command(RegistryCommand):
    help = "Print the people of the demo: user, password, who they are, what to try."

    def handle(self, *args: Any, **options: Any) -> None:
        password = files.load_password()
        rows = [("sign in as", "password", "who", "try")]
        rows += [
            (person.username, password, f"{person.name}: {person.who}", person.try_this)
            for person in files.load_people()
        ]
        widths = [max(len(row[column]) for row in rows) for column in range(3)]
        for row in rows:
            padded_columns = "  ".join(text.ljust(width) for text, width in zip(row, widths, strict=False))
            self.stdout.write(f"{padded_columns}  {row[3]}")
