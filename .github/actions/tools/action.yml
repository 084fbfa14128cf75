name: Tools that Debian 12 lacks
description: .ci/run needs Go. Without the others, it skips the chart, actionlint, and the OpenAPI linter and client.
runs:
  using: composite
  steps:
    - uses: actions/setup-node@v4
      with:
        node-version: 26
    - uses: actions/setup-go@v6
      with:
        go-version-file: clients/go/go.mod
        cache: false
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
