# Used by scripts/build-site. hooks.py takes the navigation from the tables in docs/README.md and the four indexes.
site_name: RaftKV
docs_dir: !ENV MANUAL_DIR
use_directory_urls: false  # so that the site also works without a web server
# The stock themes load files from other hosts, and their search fails on a colon, which most error messages have.
theme:
  name: null
  custom_dir: theme
  static_templates: [search.html]
plugins: []
hooks: [hooks.py]
