"""`make groups SINCE=COMMIT`: names the long groups that the changes since a commit need."""

import re
import subprocess
import sys
from collections import defaultdict
from pathlib import Path

from server.places import PROJECT
from tests.source_modules import WRITING_FEATURES
from tests.support import lanes

ANY_LAYER = "{registry,registry/models,console,api,templates/console}"
PATHS_BY_GROUP = {
    "authoring": (
        f"{ANY_LAYER}/{{authoring,catalog,configuration,inbox,lists,notifications,reorganising,search,set_up}}/**",
    ),
    "dead_letters": (f"{ANY_LAYER}/dead_letters/**",),
    "document": (f"{ANY_LAYER}/{{document,exporting}}/**",),
    "importing": (f"{ANY_LAYER}/{{authoring,importers,importing}}/**",),
    "monitoring": (f"{ANY_LAYER}/{{delivery,file_deliveries,integration,monitoring,overview,telemetry}}/**",),
    "releases": (f"{ANY_LAYER}/{{delivery,releases}}/**", "registry/monitoring/gates/**"),
    "review": (f"{ANY_LAYER}/{{change_sets,comparisons,review,signing}}/**",),
    "refusals": (f"{{{','.join(WRITING_FEATURES)},registry/access}}/**",),
    "sweeps": (
        "{bench,console/forms,console/lists}/**",
        "registry/{authoring,design,importers,review,search}/**",
        "registry/delivery/share*.py",
    ),
    "kills": (
        "registry/{background,releases,review}/**",
        "registry/dead_letters/{collection,redrives}/**",
        "registry/{tasks,models/locks,notifications/outbox}.py",
        "server/front/**",
    ),
    "brokers": (
        "registry/dead_letters/{brokers,collection,failure_headers,redrives}/**",
        "tests/tools/{consumers,kafka}/**",
    ),
    "sdks": ("{sdk,registry/delivery,api/releases,server/front}/**",),
    "consumers": ("sdk/**", "templates/console/set_up/**", "tests/tools/kafka/**"),
    "hosts": ("{sdk,api/guide,tests/tools/hosts}/**", "api/openapi*.py"),
    "examples": ("sdk/**",),
    "released": ("{sdk,registry/migrations,registry/support/released}/**",),
    "formats": ("registry/{releases/dialects,exporting,importers/sheets}/**", "tests/tools/{gateway,go}/**"),
    "telemetry": (
        "{registry/telemetry,registry/monitoring/rendering,registry/design/alerts,tests/tools/callers}/**",
        "registry/monitoring/{alerting,observations}/**",
    ),
    "servers": ("{server,deploy,registry/demo,registry/accounts,tests/tools/keycloak}/**", "manage.py"),
    "image": (
        "{deploy,docs/operate,server/installation,registry/operations}/**",
        "{Dockerfile,.dockerignore,*compose*.yml}",
    ),
    "engines": ("{deploy/systemd,deploy/helm,server/launching}/**", "server/serve.py", "*compose*.yml"),
    "browser": ("{static,templates}/**",),
    "editing": ("{static/js/document,static/js/prose,static/vendor,console/document/editing}/**",),
    "accessibility": ("{static/css,templates/components}/**", "templates/*.html"),
}
"""Patterns as in a shell. Application code that no feature's group has is shared, and needs the groups of all features.
A file that no pattern has, such as a lock file, needs every group.
"""
APPLICATION = "{registry,console,api,templates}/**"
WITHOUT_GROUP = ("**/*.md", "docs/**", "tests/support/**", ".ci/run", "{.git*,LICENSE,Makefile,biome.jsonc}")
"""The gate tests these, unless a group names them."""


def expand_braces(pattern: str) -> list[str]:
    braces = re.search(r"\{([^}]*)\}", pattern)
    if braces is None:
        return [pattern]
    patterns = []
    for choice in braces[1].split(","):
        patterns += expand_braces(pattern[: braces.start()] + choice + pattern[braces.end() :])
    return patterns


def matches(name: str, *patterns: str) -> bool:
    path = Path(name)
    return any(any(map(path.full_match, expand_braces(pattern))) for pattern in patterns)


def find_groups(name: str, project: Path = PROJECT) -> set[str]:
    """Return the groups that a change of this file needs."""
    groups = {group for group, patterns in PATHS_BY_GROUP.items() if matches(name, *patterns)}
    if matches(name, APPLICATION) and groups.isdisjoint(lanes.FEATURE_GROUPS):
        groups.update(lanes.FEATURE_GROUPS)
    if groups or matches(name, *WITHOUT_GROUP):
        return groups
    if name.startswith("tests/"):
        return find_groups_of_tests(name, project)
    return set(lanes.LONG_GROUPS)


def find_groups_of_tests(name: str, project: Path) -> set[str]:
    """A test file needs its own groups. A helper needs those of the tests beside and below it."""
    path = project / name
    pattern = path.name if path.name.startswith("test_") else "**/test_*.py"
    groups = set()
    for file in path.parent.glob(pattern):
        groups.update(re.findall(r'mark\.long\("(\w+)"\)', file.read_text()))
        groups.add(lanes.find_group_of_folder(file.relative_to(project).as_posix()))
    return {group for group in lanes.LONG_GROUPS if group in groups}


def list_files(project: Path, *git_arguments: str) -> list[str]:
    return subprocess.check_output(["git", *git_arguments], cwd=project, text=True).splitlines()


def find_needed_groups(commit: str, project: Path = PROJECT) -> dict[str, list[str]]:
    """Return the changed files of each group, also those that aren't committed yet."""
    names = list_files(project, "diff", "--name-only", "--no-renames", commit, "--")
    names += list_files(project, "ls-files", "--others", "--exclude-standard")
    names_by_group = defaultdict(list)
    for name in sorted(names):
        for group in find_groups(name, project):
            names_by_group[group].append(name)
    return dict(sorted(names_by_group.items()))


def main(commit: str) -> int:
    try:
        names_by_group = find_needed_groups(commit)
    except subprocess.CalledProcessError as error:
        return error.returncode
    for group, names in names_by_group.items():
        others = f" and {len(names) - 1} more" if len(names) > 1 else ""
        print(f"  {group:15}{names[0]}{others}")
    print(f".ci/long {' '.join(names_by_group)}" if names_by_group else "These changes need no long group.")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
