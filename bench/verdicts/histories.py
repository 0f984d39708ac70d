"""Reads consecutive versions of public APIs from their git history, each step with the verdict of another tool."""

import itertools
import json
import subprocess
import sys
import sysconfig
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from .peers import Pair, judge_files

INSPECTOR = """
const {diff} = require("@graphql-inspector/core"), {buildSchema} = require("graphql"), fs = require("fs");
const read = (path) => buildSchema(fs.readFileSync(path, "utf8"), {assumeValid: true});
const isBreaking = (change) => change.criticality.level === "BREAKING";
diff(...process.argv.slice(1).map(read)).then((changes) => console.log(JSON.stringify(changes.filter(isBreaking))));
"""
BUF_RULES = '{"version": "v1", "breaking": {"use": ["PACKAGE"]}}'


def _run(*command: str | Path, cwd: Path | None = None) -> bytes:
    return subprocess.run(command, cwd=cwd, capture_output=True, check=True).stdout


def ask_oasdiff(old: Path, new: Path, main: str) -> list[str]:
    answer = _run("oasdiff", "breaking", "--format=json", "--flatten-allof", "--flatten-params", old / main, new / main)
    return [change["id"] for change in json.loads(answer or "[]")]


def ask_inspector(old: Path, new: Path, main: str) -> list[str]:
    return [change["type"] for change in json.loads(_run("node", "-e", INSPECTOR, old / main, new / main))]


def ask_buf(old: Path, new: Path, main: str) -> list[str]:
    """Both tools get the main file with what it imports. Only buf gets the files that declare options."""
    clones = old.parents[2]
    roots = [clones / "protoc-gen-validate", clones / "grpc-gateway", clones / "protovalidate/proto/protovalidate"]
    roots.append(Path(sysconfig.get_path("purelib")))
    for version in (old, new):
        includes = [f"-I{root}" for root in (version, (version / main).parent, *roots)]
        image = f"--descriptor_set_out={version}.binpb"
        _run(sys.executable, "-m", "grpc_tools.protoc", *includes, "--include_imports", image, version / main)
    command = [
        "buf",
        "breaking",
        f"{new}.binpb",
        f"--against={old}.binpb",
        f"--config={BUF_RULES}",
        "--error-format=json",
    ]
    run = subprocess.run(command, capture_output=True, check=False)
    if run.returncode not in (0, 100):
        run.check_returncode()
    return [json.loads(line)["type"] for line in run.stdout.splitlines()]


@dataclass(frozen=True)
class History:
    title: str
    repository: str
    commit: str
    """The newest commit that is measured."""
    main: str
    steps: int
    ask_peer: Callable[[Path, Path, str], list[str]]
    folder: str = ""
    """What the main file imports from."""

    def read(self, clone: Path) -> Iterator[Pair]:
        """The versions and the peer's answers are kept in the folder `steps` beside the clone."""
        watched = self.folder or self.main
        log = _run(
            "git", "log", "--first-parent", f"-{self.steps + 1}", "--format=%H", self.commit, "--", watched, cwd=clone
        )
        versions = [self._extract(clone, commit, watched) for commit in reversed(log.decode().split())]
        for old, new in itertools.pairwise(versions):
            answer = new.with_suffix(".json")
            try:
                if not answer.exists():
                    answer.write_text(json.dumps(sorted(set(self.ask_peer(old, new, self.main)))))
            except subprocess.CalledProcessError as error:
                print(f"the peer refused {new}: {error.stderr[:200]!r}", file=sys.stderr)
                continue
            reasons = tuple(json.loads(answer.read_text()))
            yield Pair(f"{clone.name} {new.name}", bool(reasons), partial(judge_files, old, new, self.main), reasons)

    def _extract(self, clone: Path, commit: str, watched: str) -> Path:
        target = clone.parent / "steps" / f"{clone.name}-{Path(self.main).name}" / commit[:10]
        if not target.exists():
            target.mkdir(parents=True)
            subprocess.run(
                ["tar", "-x"], input=_run("git", "archive", commit, watched, cwd=clone), cwd=target, check=True
            )
        return target


QDRANT = "lib/api/src/grpc/proto"
HISTORIES = (
    History("Typesense, oasdiff", "typesense-api-spec", "9963d6cebc", "openapi.yml", 25, ask_oasdiff),
    History("Resend, oasdiff", "resend-openapi", "fd6f395f21", "resend.yaml", 20, ask_oasdiff),
    History("Ory Hydra, oasdiff", "hydra", "83127c5752", "spec/api.json", 20, ask_oasdiff),
    History("Qdrant REST, oasdiff", "qdrant", "74f3e85b94", "docs/redoc/master/openapi.json", 15, ask_oasdiff),
    History("Phoenix REST, oasdiff", "phoenix", "9478f954bb", "schemas/openapi.json", 15, ask_oasdiff),
    History("Container Storage Interface, buf", "spec", "e981e2a057", "csi.proto", 20, ask_buf),
    History("Qdrant gRPC, buf", "qdrant", "74f3e85b94", f"{QDRANT}/qdrant.proto", 15, ask_buf, QDRANT),
    History("OpenFGA, buf", "api", "f153694bfc", "openfga/v1/openfga_service.proto", 20, ask_buf, "openfga"),
    History("SpiceDB, buf", "authzed", "e986f0c3d1", "authzed/api/v1/permission_service.proto", 20, ask_buf, "authzed"),
    History("Phoenix, graphql-inspector", "phoenix", "4090acd0d2", "app/schema.graphql", 20, ask_inspector),
    History(
        "Buildkite, graphql-inspector",
        "terraform-provider-buildkite",
        "59d8c0f0f9",
        "schema.graphql",
        10,
        ask_inspector,
    ),
    History("Svix, oasdiff", "svix-webhooks", "4fc0cfb8b4", "server/openapi.json", 30, ask_oasdiff),
    History("Milvus, buf", "milvus-proto", "9810b92418", "proto/milvus.proto", 30, ask_buf, "proto"),
    History(
        "Open Collective, graphql-inspector",
        "opencollective-api",
        "e3f35f5897",
        "server/graphql/schemaV1.graphql",
        30,
        ask_inspector,
    ),
)
