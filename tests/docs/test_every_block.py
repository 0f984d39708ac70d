"""Every fenced block of the manual and the README is run or validated by a test, or this file says why it isn't."""

import pytest

from server.places import PROJECT
from tests.docs import checked_blocks, command_checks
from tests.docs.blocks import BLOCKS, find_block, split_commands

TESTED_ELSEWHERE = {
    "tests/api/releases/envoy.py": [find_block("services/generated-files.md", "dynamic_resources")],
    "tests/api/test_service_developer.py": [find_block("services/rest.md", "def follow(")],
    "tests/registry/exporting/test_pact.py": [find_block("services/test.md", "Verifier")],
    "tests/sdk/graphql/test_stock_clients.py": [block for block in BLOCKS if block.page == "design/graphql.md"],
    "tests/sdk/test_installing.py": [block for block in BLOCKS if block.page == "services/install.md"],
    "tests/sdk/test_kubernetes.py": [find_block("services/connect.md", "kind: Pod")],
    "tests/sdk/pasted_consumers/test_celery.py": [find_block("services/consume.md")],
    "tests/sdk/process_examples.py": [
        block for block in BLOCKS if block.page == "services/processes.md" and block.text.startswith(("# ", "// "))
    ],
    "tests/sdk/test_vendor_clients.py": [
        find_block("services/processes.md", "import openai"),
        find_block("services/processes.md", "import anthropic"),
        find_block("services/processes.md", "import stripe"),
        find_block("services/test.md", "import responses"),
    ],
}
"""These tests read the blocks from their pages, and run them."""
UNTESTED = {
    "a diagram": [find_block("adr/0034-shared-limits.md")],
    "one line of the reader's program, before and after an upgrade": [
        block for block in BLOCKS if block.language == "diff"
    ],
    "a few lines of a program that uses another library": [
        find_block("services/generated-files.md", "spring.config.import"),
        find_block("services/generated-files.md", "OFREPProvider"),
        find_block("services/generated-files.md", "@Retry"),
    ],
    "changes the accounts of the reader's broker": [find_block("connect/brokers.md")],
}
OTHER_PROGRAMS = {
    *("apt-get", "umask", "install", "openssl", "python3", "python3.15"),
    *("/opt/registry/1/bin/pip", "/etc/cron.daily/registry-backup"),
    *(
        "docker",
        "kubectl",
        "psql",
        "rabbitmqadmin",
        "rabbitmqctl",
        "su",
        "grep",
        "printf",
        "sed",
        "deploy/make-secrets",
    ),
}
"""They change the reader's machine or servers, so only the shell's syntax is checked here. tests/image runs the steps
for installing, backing up and restoring."""


def runs_only_other_programs(block):
    return block.is_shell and {words[0] for words in split_commands(block.script)} <= OTHER_PROGRAMS


def classify(block):
    if any(block in blocks for blocks in TESTED_ELSEWHERE.values()):
        return "run elsewhere"
    if block in checked_blocks.CALLS.values():
        return "run with curl"
    if block in (*checked_blocks.EXAMPLES.values(), *checked_blocks.RECORD_PARTS):
        return "read or run by the product"
    if block.is_settings:
        return "loaded as settings"
    if command_checks.has_checks(block):
        return "parsed as commands"
    if runs_only_other_programs(block):
        return "only the shell's syntax"
    if any(block in blocks for blocks in UNTESTED.values()):
        return "untested"
    return None


def test_every_block_is_tested_or_has_a_reason():
    assert [str(block) for block in BLOCKS if classify(block) is None] == []


@pytest.mark.parametrize("path", TESTED_ELSEWHERE)
def test_other_tests_read_the_pages_of_their_blocks(path):
    source = (PROJECT / path).read_text("utf-8")
    assert [str(block) for block in TESTED_ELSEWHERE[path] if block.page.partition("/")[2] not in source] == []
