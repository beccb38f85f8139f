"""Lets MkDocs build the site from Markdown that is written for GitHub.

MkDocs calls the functions named on_*, in the order in which they appear here. A warning fails a strict build.
"""

import html
import json
import logging
import os
import re
from collections import Counter
from pathlib import Path
from urllib.parse import unquote, urljoin, urlsplit

from mkdocs.structure.files import File

ROOT = Path(__file__).resolve().parents[3]
DOCS = ROOT / "docs"
INDEX = DOCS / "README.md"
RUNBOOKS = DOCS / "runbooks/README.md"
WEB_PAGE = ROOT / "daemon/app/src/main/resources/io/heliograph/daemon/web"

# A file outside docs that a page links to becomes a page below this directory of the site.
COPIES = "repository/"

HEADING = re.compile(r"(##+) (.+)")
INDEX_ENTRY = re.compile(r"(?:-|\d+\.|\|) \[(.+?)\]\(([^)#:]+\.md)\)")
# The first two alternatives consume code, in which nothing is a link.
CODE_OR_LINK = re.compile(r"(?ms)^ *(`{3,}).*?^ *\1|`[^`]+`|\]\((?P<path>[^):#\s]+)(?=[#)])")

log = logging.getLogger("mkdocs.heliograph")


def on_config(config):
    config.nav = [{"Home": site_path(INDEX)}, *navigation(INDEX)]


def on_files(files, config):
    """Adds the icon, and every file outside docs that can be reached by following links."""
    files.append(File("icon.svg", WEB_PAGE, config.site_dir, config.use_directory_urls))
    unread = [Path(file.abs_src_path) for file in files.documentation_pages()]
    while unread:
        source = unread.pop()
        for match in CODE_OR_LINK.finditer(as_markdown(source)):
            target = link_target(source, match)
            if target and not files.get_file_from_path(site_path(target)):
                copy = File(site_path(target), ROOT, config.site_dir, config.use_directory_urls)
                copy.abs_src_path = str(target)
                files.append(copy)
                unread.append(target)
    # MkDocs would list all these copies as absent from the navigation.
    logging.getLogger("mkdocs.structure.nav").setLevel(logging.WARNING)


def on_nav(nav, config, files):
    listed = {page.file.src_uri for page in nav.pages}
    for file in files.documentation_pages():
        if file.src_uri not in listed and not file.src_uri.startswith(COPIES):
            log.warning("%s is not in the navigation; give it a list item of its own in docs/README.md", file.src_uri)


def on_page_read_source(page, config):
    """Returns the Markdown of a page, with each link leading to its target's place on the site."""
    source = Path(page.file.abs_src_path)

    def relink(match):
        target = link_target(source, match)
        return "](" + os.path.relpath(site_path(target), Path(page.file.src_uri).parent) if target else match[0]

    return CODE_OR_LINK.sub(relink, as_markdown(source))


def on_page_markdown(markdown, page, config, files):
    """Gives the headings of this page GitHub's anchors, such as "limits", and "limits-1" for a repeated heading."""
    seen = Counter()

    def slugify(heading, _separator):
        slug = re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
        seen[slug] += 1
        return slug if seen[slug] == 1 else f"{slug}-{seen[slug] - 1}"

    config.mdx_configs["toc"]["slugify"] = slugify


def on_env(env, config, files):
    """Checks the rendered links. MkDocs 1.4 checks neither anchors nor links to files without an extension."""
    contents = {"/" + file.dest_uri: file.page.content if file.page else "" for file in files}
    for file in files.documentation_pages():
        for link in re.findall(r'<a [^>]*href="([^"]*)"', file.page.content):
            url = urlsplit(urljoin("/" + file.dest_uri, unquote(html.unescape(link))))
            if url.scheme:
                continue
            if url.path not in contents:
                log.warning("%s links to %s, which does not exist", file.src_uri, link)
            elif url.fragment and f' id="{url.fragment}"' not in contents[url.path]:
                log.warning("%s links to %s, but that page has no such heading", file.src_uri, link)


def on_post_build(config):
    """Removes the copies in subdirectories from the search, where source code would crowd out the guides."""
    path = Path(config.site_dir, "search/search_index.json")
    index = json.loads(path.read_text("utf-8"))
    index["docs"] = [entry for entry in index["docs"] if not re.match(COPIES + ".+/", entry["location"])]
    path.write_text(json.dumps(index), "utf-8")


def navigation(index):
    """Reads an index. A heading opens a section, and a list item or table row that starts with a link is a page."""
    open_sections = [[]]
    for line in index.read_text("utf-8").splitlines():
        if heading := HEADING.match(line):
            del open_sections[len(heading[1]) - 1 :]
            section = []
            open_sections[-1].append({heading[2]: section})
            open_sections.append(section)
        elif entry := INDEX_ENTRY.match(line):
            page = (index.parent / entry[2]).resolve()
            open_sections[-1].append({entry[1].replace("`", ""): site_path(page)})
            if page == RUNBOOKS:
                open_sections[-1].extend(navigation(RUNBOOKS))
    return [section for section in open_sections[0] if all(section.values())]


def link_target(source, match):
    """Returns the file or directory of the repository that a match of CODE_OR_LINK leads to, or None."""
    if not match["path"]:
        return None
    target = (source.parent / match["path"]).resolve()
    return target if target.exists() and ROOT in target.parents else None


def site_path(source):
    """Returns the path by which MkDocs knows a file or directory of the repository."""
    if DOCS in source.parents and not source.is_dir():
        return source.relative_to(DOCS).as_posix()
    # Many web servers hide names that begin with a dot.
    path = (COPIES + source.relative_to(ROOT).as_posix()).replace("/.", "/dot-")
    return path if source.suffix == ".md" else path + ".md"


def as_markdown(source):
    """Returns Markdown as it is, any other text file as a code block, and a directory as a list of its files."""
    if source.suffix == ".md":
        return source.read_text("utf-8")
    if source.is_dir():
        body = "\n".join(
            f"- [`{child.name}`]({source.name}/{child.name})" if child.is_file() else f"- `{child.name}/`"
            for child in sorted(source.glob("[!.]*"))
        )
    else:
        language = source.suffix[1:].replace("yml", "yaml")
        body = f"``````{language}\n{source.read_text('utf-8')}\n``````"
    return f"# {source.name}\n\nThis is `{source.relative_to(ROOT)}` in Heliograph's source code.\n\n{body}\n"
