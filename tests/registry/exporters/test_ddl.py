"""The processed_events table and the statements in its comments work on the real databases."""

import getpass
import re
import subprocess

from django.db import connection

from tests.programs import find_program
from tests.registry.exporters.samples import export

RECORD = {"deduplication": {"strategy": "processed_events", "window": "P14D"}}
OLD_ROW = "INSERT INTO processed_events VALUES ('old', 'g', '2020-01-01');"


def statements(name):
    script = export(name, RECORD)
    return script, *re.findall("^--   (.*)", script, re.MULTILINE)


def test_other_strategies_have_no_table():
    assert export("ddl-postgresql", {"deduplication": {"strategy": "natural_key"}}) == ""


def test_postgresql(db, as_owner):
    script, insert, clean_up = statements("ddl-postgresql")
    with connection.cursor() as cursor:
        cursor.execute(script + script + OLD_ROW)
        inserts = [insert.replace("$1, $2", f"'{each}', 'g'") for each in "aAa"]
        assert [cursor.execute(each).rowcount for each in (*inserts, clean_up)] == [1, 1, 0, 1]


def test_mysql(tmp_path):
    script, insert, clean_up = statements("ddl-mysql")
    small, capital = (insert.replace("?, ?", f"'{each}', 'g'") for each in "aA")
    kept = f"SELECT event_id FROM processed_events ORDER BY 1 INTO OUTFILE '{tmp_path}/kept';"
    steps = ["CREATE DATABASE app;", "USE app;", script, OLD_ROW, small, capital, clean_up, kept, small, ""]
    (tmp_path / "steps.sql").write_text("\n".join(steps))
    options = [f"--user={getpass.getuser()}", f"--datadir={tmp_path}/data", f"--init-file={tmp_path}/steps.sql"]
    command = [
        find_program("mysqld"),
        "--no-defaults",
        "--initialize-insecure",
        f"--secure-file-priv={tmp_path}",
        *options,
    ]
    done = subprocess.run(command, capture_output=True, text=True, timeout=180)
    assert "1062  Duplicate entry 'a-g'" in done.stderr
    assert (tmp_path / "kept").read_text().split() == ["A", "a"]
