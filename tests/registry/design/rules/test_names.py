"""No finding or repair has the slug of a system, team or environment without its name."""

import json
import re
from dataclasses import replace

import pytest

from registry.design.record import documents
from registry.design.rules import check

from .cases import CASES
from .sample import CATALOG, SAMPLE, edit_sample

KINDS = (CATALOG.systems, CATALOG.teams, CATALOG.environments)
SLUGS = {slug: f"zq{slug}" for slugs in KINDS for slug in slugs if slug != "production"}
"""Some of the sample's slugs are everyday words. Rules know production by its slug."""
SYSTEMS, TEAMS, ENVIRONMENTS = ({SLUGS.get(slug, slug): "A Name" for slug in slugs} for slugs in KINDS)
NAMED_CATALOG = replace(
    CATALOG,
    systems=frozenset(SYSTEMS),
    teams=frozenset(TEAMS),
    environments=frozenset(ENVIRONMENTS),
    owners={SLUGS[system]: SLUGS[team] for system, team in CATALOG.owners.items()},
    system_names=SYSTEMS,
    team_names=TEAMS,
    environment_names=ENVIRONMENTS,
)
STATED_SLUG = re.compile(f'(?<!\\\\)"({"|".join(SLUGS)})"')


def iter_texts():
    """Yield a record for each rule, and the sample with each of its slugs replaced by each other of its kind."""
    yield from (json.dumps(edit_sample(changes)) for changes, _ in CASES)
    sample = json.dumps(SAMPLE)
    for stated in STATED_SLUG.finditer(sample):
        for other in next(slugs for slugs in KINDS if stated[1] in slugs):
            yield f'{sample[: stated.start()]}"{other}"{sample[stated.end() :]}'


@pytest.mark.long("authoring")
def test_findings_and_repairs_have_names():
    sentences = set()
    for text in iter_texts():
        record = documents.parse(json.loads(STATED_SLUG.sub(r'"zq\1"', text)))
        for finding in check(record, NAMED_CATALOG):
            sentences |= {finding.message, finding.fix, finding.repair.label if finding.repair else ""}
    assert sum("A Name" in sentence for sentence in sentences) > 10
    assert [sentence for sentence in sentences if re.search(r"(?<!A Name \()zq", sentence)] == []
