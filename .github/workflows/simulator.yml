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
    strategy:
      fail-fast: false
      matrix:
        include:
          - project: Lattice.Simulation
          - project: Lattice.Simulation
            options: --corrupt
          - project: Lattice.NodeSimulation
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      # Each run continues after the seeds of the one before. The output names the command that replays a failed seed.
      - run: >-
          dotnet run -c Release --project tests/${{ matrix.project }} --
          --seeds 5000 --start $((10000000 + GITHUB_RUN_NUMBER * 5000)) --all ${{ matrix.options }}
