"""The guide's commands run as they are printed, through nginx with gzip, and get the answers that it shows."""

import json
import os
import re
import subprocess

import pytest

from api.guide import examples
from api.guide.contents import index_operations
from api.openapi import build_description
from registry.accounts import tokens
from registry.models import Environment, Override, Review, Revision
from tests.programs import find_program
from tests.sample_data import create_person

pytestmark = pytest.mark.programs
SHOWN_HEADERS = ("ETag", "X-Settings-Key-Id", "X-Settings-Signature")
VARYING = re.compile(
    r'\d{4}-\d\d-\d\d[T\d:.+Z]*|cursor=[\d-]+|[\w+/]{86}==|[0-9a-f]{16,}|"(?:id|override)": \d+|"prefix": "\w+"'
)
"""Times, signatures, hashes and IDs."""


def run_curl(command, **variables):
    script = f'curl() {{ {find_program("curl")} --silent --compressed --max-time 30 "$@"; }}\n{command}'
    output = subprocess.run([find_program("bash"), "-euc", script], env=variables, capture_output=True, check=True)
    head, _, body = output.stdout.decode().partition("\r\n\r\n")
    status_line, *lines = head.splitlines()
    headers = {name.lower(): text for name, text in (line.split(": ", 1) for line in lines)}
    return int(status_line.split()[1]), headers, body


def mask_varying(answer):
    """Other tests judge the wording and the number of findings."""
    body = dict(answer["body"])
    if "findings" in body:
        body["findings"] = sorted(body["findings"][0])
    return VARYING.sub("…", json.dumps(answer | {"body": body}, indent=1, sort_keys=True))


@pytest.mark.long("authoring")
def test_each_example_gets_its_answer(nginx_url, front, token, ann, cora, zoe, oncall, ada, sign):
    people = {"architect": ann, "team lead": cora, "approver": zoe, "person on call": oncall, "administrator": ada}
    people["auditor"] = create_person("audrey", "Audrey Okafor", group="auditors")
    secrets = {role: tokens.issue_personal(name="laptop", person=by, by=by)[1] for role, by in people.items()}
    staging = Environment.objects.get(slug="staging")
    Environment.objects.filter(slug="production").update(release_policy="promote", promoted_from=staging)
    front.wait_for_sync()
    operations = index_operations(build_description())
    answers, etag = {}, ""
    for name, request in examples.load_requests().items():
        command = operations[name][2]["x-codeSamples"][0]["source"]
        if name == "end_override":
            command = command.replace("/1/", f"/{Override.objects.get().pk}/")
        elif name == "promote_release":
            sign(Review.objects.open().get())
        elif name == "save_document":
            etag = Revision.objects.get(state="draft").etag
        secret = secrets.get(request["as"], "")
        status, headers, body = run_curl(command, REGISTRY_URL=nginx_url, SERVICE_TOKEN=token, TOKEN=secret, ETAG=etag)
        assert status < 300, (name, body)
        assert "registry-ignored" not in headers
        etag = headers.get("etag", etag)
        if name == "change_document":
            assert etag.startswith("W/")
        shown = {
            header: headers[header.lower()].removeprefix("W/") for header in SHOWN_HEADERS if header.lower() in headers
        }
        shown_body = json.loads(re.sub(r"reg_[\w-]+", "reg_…", body))
        answers[name] = {"status": status, "headers": shown, "body": shown_body}

    if os.environ.get("RECORD_ANSWERS"):
        examples.ANSWERS_FILE.write_text(json.dumps(answers, indent=1, ensure_ascii=False) + "\n", "utf-8")
        examples.load_answers.cache_clear()
    assert len(answers) >= 20
    for name, answer in answers.items():
        assert mask_varying(answer) == mask_varying(examples.load_answers()[name]), "RECORD_ANSWERS=1 writes them anew"
