"""The processed_events table and the statements in its comments work on the real databases."""

import getpass
import re
import subprocess

import pytest
from django.db import connection

from tests.programs import find_program
from tests.registry.exporting.samples import export

RECORD = {"deduplication": {"strategy": "processed_events", "window": "P14D"}}
OLD_ROW = "INSERT INTO processed_events VALUES ('old', 'g', '2020-01-01');"


def export_statements(name):
    script = export(name, RECORD)
    return script, *re.findall("^--   (.*)", script, re.MULTILINE)


def test_other_strategies_have_no_table():
    assert export("ddl-postgresql", {"deduplication": {"strategy": "natural_key"}}) == ""


def test_table_and_statements_work_on_postgresql(db, as_owner):
    script, insert, clean_up = export_statements("ddl-postgresql")
    with connection.cursor() as cursor:
        cursor.execute(script + script + OLD_ROW)
        inserts = [insert.replace("$1, $2", f"'{event_id}', 'g'") for event_id in "aAa"]
        assert [cursor.execute(statement).rowcount for statement in (*inserts, clean_up)] == [1, 1, 0, 1]


@pytest.mark.long("formats")
def test_table_and_statements_work_on_mysql(tmp_path):
    script, insert, clean_up = export_statements("ddl-mysql")
    small, capital = (insert.replace("?, ?", f"'{event_id}', 'g'") for event_id in "aA")
    dump_ids = f"SELECT event_id FROM processed_events ORDER BY 1 INTO OUTFILE '{tmp_path}/kept';"
    steps = ["CREATE DATABASE app;", "USE app;", script, OLD_ROW, small, capital, clean_up, dump_ids, small, ""]
    (tmp_path / "steps.sql").write_text("\n".join(steps))
    options = [f"--user={getpass.getuser()}", f"--datadir={tmp_path}/data", f"--init-file={tmp_path}/steps.sql"]
    command = [
        find_program("mysqld"),
        "--no-defaults",
        "--initialize-insecure",
        f"--secure-file-priv={tmp_path}",
        *options,
    ]
    process = subprocess.run(command, capture_output=True, text=True, timeout=180)
    assert "1062  Duplicate entry 'a-g'" in process.stderr
    assert (tmp_path / "kept").read_text().split() == ["A", "a"]
