name: Full tests
on:
  schedule:
    # Saturdays at 03:17 UTC.
    - cron: "17 3 * * 6"
  workflow_dispatch:
  workflow_call:
permissions:
  contents: read
jobs:
  ci:
    uses: ./.github/workflows/checks.yml
  readme:
    uses: ./.github/workflows/readme.yml
  parts:
    runs-on: ubuntu-24.04
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v7
      - id: list
        run: echo "names=$(.ci/run parts | jq -Rnc '[inputs]')" >>"$GITHUB_OUTPUT"
  part:
    needs: parts
    strategy:
      fail-fast: false
      matrix:
        name: ${{ fromJSON(needs.parts.outputs.names) }}
    uses: ./.github/workflows/checks.yml
    with:
      arguments: full ${{ matrix.name }}
