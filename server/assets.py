"""Builds static/vendor from the npm packages that server/browser_libraries locks. Only this needs Node.js."""

import json
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

from server.places import PROJECT

LIBRARIES = PROJECT / "server" / "browser_libraries"
VENDOR = PROJECT / "static" / "vendor"
COPIES = {
    "uplot": ("dist/uPlot.iife.min.js", "dist/uPlot.min.css"),
    "@mermaid-js/tiny": ("dist/mermaid.tiny.js",),
    "@fontsource-variable/inter": ("files/inter-latin-wght-normal.woff2", "files/inter-latin-ext-wght-normal.woff2"),
}
"""The files of each package that browsers load as they are."""
_PACKAGE_FOLDER = re.compile(r".*node_modules/(?:@[^/]+/)?[^/]+")


def update() -> None:
    with tempfile.TemporaryDirectory() as temporary_folder:
        folder = Path(shutil.copytree(LIBRARIES, temporary_folder, dirs_exist_ok=True))
        subprocess.run(["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund"], cwd=folder, check=True)
        shutil.rmtree(VENDOR)
        for name, paths in COPIES.items():
            _copy_files(folder / "node_modules" / name, paths)
        for script in sorted(folder.glob("*.js")):
            _bundle(script)


def _copy_files(package: Path, paths: tuple[str, ...]) -> None:
    target = VENDOR / package.name
    target.mkdir(parents=True)
    for path in (*paths, "LICENSE"):
        shutil.copy(package / path, target)


def _bundle(script: Path) -> None:
    """Write the script with all that it imports as one module, and the licences of those packages beside it."""
    folder, target = script.parent, VENDOR / script.stem
    options = ["--bundle", "--minify", "--format=esm", "--legal-comments=none", "--metafile=contents.json"]
    command = [f"{folder}/node_modules/.bin/esbuild", script.name, *options, f"--outdir={target}"]
    subprocess.run(command, cwd=folder, check=True)
    sources = json.loads((folder / "contents.json").read_text("utf-8"))["inputs"]
    packages = {match[0] for source in sources if (match := _PACKAGE_FOLDER.match(source))}
    licences = []
    for package in sorted(packages):
        licence = min((folder / package).glob("LICENSE*"))
        licences.append(f"# {package.removeprefix('node_modules/')}\n\n{licence.read_text('utf-8').strip()}\n")
    (target / "LICENSE").write_text("\n".join(licences), "utf-8")


if __name__ == "__main__":
    update()
