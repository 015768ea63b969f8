# Every suite with all its cases, and the check for known vulnerabilities.
name: nightly

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  suite:
    name: ${{ matrix.suite }}
    strategy:
      fail-fast: false
      matrix:
        suite: [quick, screens, hosts, vm, slow, conversations, race, lint, simulated, faults]
    runs-on: ubuntu-24.04
    timeout-minutes: 330
    # The suites need Debian's packages, and the right to boot test hosts in namespaces.
    # Those hosts mount overlays, which can't write into the container's own overlay, so their folders are volumes.
    container:
      image: golang:1.27-bookworm
      options: --privileged --init
      volumes: [/tmp, /var/cache/tests]
    env:
      XDG_CACHE_HOME: /var/cache/tests
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0 # Some tests build an earlier release.
      - name: Let root use the checkout
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Install Node.js, because the tests need a newer one than Debian 12 has
        uses: actions/setup-node@v6
        with:
          node-version: "26"
          package-manager-cache: false
      - name: Install micromamba, for Compose and the database servers that Debian lacks
        uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: setsid --wait make nightly SUITES=${{ matrix.suite }} # .ci/run says why the tests need setsid.
      - if: failure()
        uses: actions/upload-artifact@v5
        with:
          name: logs-${{ matrix.suite }}
          path: bin/logs

  govulncheck:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          check-latest: true
      - run: make vulncheck
