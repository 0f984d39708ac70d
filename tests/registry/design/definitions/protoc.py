"""Runs protoc on a source, to compare its results with the registry's parser."""

import re
import warnings
from importlib.resources import files
from pathlib import Path

from google.protobuf.descriptor_pb2 import FileDescriptorProto, FileDescriptorSet
from grpc_tools import _protoc_compiler, protoc

from server.places import PROJECT

CORPUS = PROJECT / "tests" / "corpus" / "definitions"
OWN_FILES = Path(str(files("grpc_tools"))) / "_proto"
ODD = (
    'syntax = "proto4"; message A {}',
    'edition = "2022"; message A {}',
    'syntax = "proto" "3"; message A {}',
    "message A {}",
    "syntax = proto3;",
    "",
    "// only",
    'syntax = "proto3"',
    'syntax "proto3";',
    'package a; syntax = "proto3";',
    '\ufeffsyntax = "proto3"; message A {}',
    "syntax = 'proto3'; message A { string a = 1; }",
    'syntax = "proto3";\nmessage A { // c\n /* d */ string a = 1; // e\n}',
    'syntax = "proto3";\nmessage A {\x0b\x0c string a = 1;\r\n}',
    'syntax = "proto3";\nmessage A { string a = 1 [json_name = "a\\\nb"]; }',
)


def read_corpus() -> list[str]:
    """Return every source in the corpus."""
    sources, prefix = list(ODD), ""
    for line in (CORPUS / "protos.txt").read_text().splitlines():
        if line.startswith(">>> "):
            prefix = line.removeprefix(">>> ")
        elif prefix:
            sources.append(f"{prefix}\n{line}")
    return sources


def list_errors(text: str, folder: Path) -> list[tuple[int, str]]:
    """Return protoc's errors as lines, starting at 1, and messages. The command finds some errors that its library
    doesn't.
    """
    (folder / "asked.proto").write_text(text)
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            _protoc_compiler.get_protos(b"asked.proto", [str(folder).encode(), str(OWN_FILES).encode()])
    except _protoc_compiler.ProtocErrors as error:
        return [(problem.line + 1, problem.message.decode("utf-8", "replace")) for problem in error.errors()]
    return [] if _run_protoc(folder) == 0 else [(0, "refused by the command")]


def describe(text: str, folder: Path) -> FileDescriptorProto:
    """Return protoc's description of a valid source."""
    (folder / "asked.proto").write_text(text)
    assert _run_protoc(folder) == 0
    return FileDescriptorSet.FromString((folder / "asked.bin").read_bytes()).file[0]


def _run_protoc(folder: Path) -> int:
    out = f"--descriptor_set_out={folder / 'asked.bin'}"
    exit_code: int = protoc.main(["protoc", f"-I{folder}", f"-I{OWN_FILES}", out, "asked.proto"])
    return exit_code


WORD = re.compile(r""""[^"\n]*"|'[^'\n]*'|[A-Za-z_]\w*|[0-9][\w.]*|//[^\n]*|/\*.*?\*/|\s+|.""", re.DOTALL)
