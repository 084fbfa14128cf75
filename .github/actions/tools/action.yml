name: Tools that Debian 12 lacks
description: Without them, .ci/run skips the chart, actionlint, and the OpenAPI linter and client.
runs:
  using: composite
  steps:
    - uses: actions/setup-node@v4
      with:
        node-version: 20
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
