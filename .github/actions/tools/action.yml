name: Toolchains that the image lacks
description: Sets up Node.js, Go and Python for .ci/run, and micromamba, with which it installs actionlint and Helm.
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
    # actions/setup-python has builds only for Ubuntu. The links keep the folder's other programs, such as openssl, off PATH.
    - name: Install Python
      shell: sh
      run: |
        version=$(cat .python-version)
        micromamba create -y -p /usr/local/python -c conda-forge "python=$version" pip
        ln -s /usr/local/python/bin/python3 "/usr/local/python/bin/python$version" /usr/local/bin
