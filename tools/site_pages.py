"""A hook of mkdocs.yml. It gives each page the path that it has in the repository.

Pages link to README.md and other files outside of docs/. Those links must work in the repository and on the site.
"""

from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files

PAGES = ("*.md", "docs/**/*.md", "docs/**/*.png", "docs/**/*.svg", "tests/history/README.md")


def on_files(files: Files, config: MkDocsConfig) -> Files:
    root = Path(config.config_file_path).resolve().parent
    of_theme = [file for file in files if not Path(file.abs_src_path).is_relative_to(config.docs_dir)]
    ours = [File(str(path.relative_to(root)), str(root), config.site_dir, config.use_directory_urls)
            for pattern in PAGES for path in sorted(root.glob(pattern))]
    return Files([*ours, *of_theme])
