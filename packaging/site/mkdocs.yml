# SPDX-License-Identifier: Apache-2.0
# `make site` builds this. hooks.py derives the navigation from doc/README.md.
site_name: Castellan
docs_dir: ../../build/site/pages
site_dir: ../../build/site/html
use_directory_urls: false
hooks: [hooks.py]

# A broken link or anchor fails the build.
strict: true
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

theme:
  name: material
  font: false # The site loads nothing from other hosts.
  features: [content.code.copy, search.highlight, toc.integrate]

plugins: [search]

markdown_extensions:
  - sane_lists
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # GitHub's anchors
  - pymdownx.highlight
  - pymdownx.superfences:
      custom_fences:
        - {name: mermaid, class: mermaid, format: !!python/name:pymdownx.superfences.fence_code_format ""}
