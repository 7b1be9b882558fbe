name: Simulator
on:
  schedule:
    # Daily at 01:43 UTC.
    - cron: "43 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  seeds:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      # The output names the command that replays a failed seed.
      - run: dotnet run -c Release --project tests/Lattice.Exploration -- --minutes 150
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: failed-seeds
          path: tests/Lattice.Exploration/failed-seeds.txt
