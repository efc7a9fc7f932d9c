"""Lets MkDocs build a site without outside references from pages that are written for the source tree."""

import posixpath
import re
import sys
from pathlib import Path

from mkdocs.structure.files import File

ROOT = Path(__file__).resolve().parents[2]
LINK = re.compile(r"\[([^\[\]]*)\]\((?![a-z]+:)([^)#\s]+)(#[^)]*)?\)")
IMAGE = re.compile(r'(?<=src=")docs/')

# The files outside docs/, and their names on the site.
ROOT_FILES = {
    "README.md": "overview.md",
    "ARCHITECTURE.md": "architecture.md",
    "CHANGELOG.md": "changelog.md",
    "CONTRIBUTING.md": "contributing.md",
    "SECURITY.md": "security-policy.md",
    "LICENSE": "LICENSE.txt",
}
# .ci/install-mkdocs puts these beside MkDocs.
SCRIPTS = {
    "iframe-worker/shim/index.js": "assets/iframe-worker.js",
    "iframe-worker/LICENSE": "assets/iframe-worker.LICENSE.txt",
    "@mermaid-js/tiny/dist/mermaid.tiny.js": "assets/mermaid.js",
    "@mermaid-js/tiny/LICENSE": "assets/mermaid.LICENSE.txt",
}


def on_files(files, config):
    for folder, names in (ROOT, ROOT_FILES), (Path(sys.prefix, "node_modules"), SCRIPTS):
        for source, name in names.items():
            files.append(File.generated(config, name, abs_src_path=str(folder / source)))


def on_page_markdown(markdown, page, **_):
    name = page.file.src_uri
    if name.startswith("runbooks/"):
        page.meta["search"] = {"boost": 20 if name.endswith("/symptoms.md") else 10}
    elif name.startswith("design/"):
        page.meta["search"] = {"boost": 0.2}
    if "```mermaid" in markdown:
        markdown += f'\n\n<script src="{relative("assets/mermaid.js", page)}"></script>\n'
    return LINK.sub(lambda link: rewrite(link, page), IMAGE.sub("", markdown))


def rewrite(link, page):
    """A link to source code becomes text, with the path as its tooltip."""
    text, path, anchor = link.groups("")
    file = (Path(page.file.abs_src_path).parent / path).resolve()
    if not file.exists():
        return link[0]  # MkDocs reports it
    if (file / "README.md").exists():
        file /= "README.md"
    source = file.relative_to(ROOT).as_posix()
    if source in ROOT_FILES or (source.startswith("docs/") and file.is_file()):
        return f"[{text}]({relative(ROOT_FILES.get(source, source.removeprefix('docs/')), page)}{anchor})"
    return f'<abbr title="In the source tree: {source}">{text}</abbr>'


def relative(name, page):
    return posixpath.relpath(name, posixpath.dirname(page.file.src_uri) or ".")
