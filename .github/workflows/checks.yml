name: Checks
on:
  workflow_call:
    inputs:
      arguments:
        description: Arguments of .ci/run
        type: string
        default: ""
permissions:
  contents: read
jobs:
  run:
    runs-on: ubuntu-24.04
    # Debian, because the tests start its packages; Ubuntu's chromium is only a stub for a snap.
    # Privileged, because the tests give each operating procedure a machine of its own: namespaces, mounts and quotas.
    container:
      image: debian:12
      options: --privileged --init
    timeout-minutes: 60
    steps:
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates curl git libicu72
      # With the history: the tests of upgrades build the last release.
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory '*'
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: actions/cache@v6
        with:
          path: ~/.cache/lattice-tests
          key: releases-${{ inputs.arguments }}-${{ hashFiles('tests/build-binary.sh', 'tests/Lattice.FormerClient/*.cs*') }}
      # Installs kube-apiserver, kubectl and Helm.
      - uses: mamba-org/setup-micromamba@v3
        if: inputs.arguments == 'full etcd' || inputs.arguments == 'full kubernetes' || inputs.arguments == 'full archive' || inputs.arguments == 'full standby' || inputs.arguments == 'full http'
        with:
          init-shell: none
      - name: .ci/run ${{ inputs.arguments }}
        shell: bash
        run: read -ra arguments <<<"$ARGUMENTS"; .ci/run "${arguments[@]}"
        env:
          ARGUMENTS: ${{ inputs.arguments }}
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: test-results ${{ inputs.arguments }}
          path: artifacts/test-results
