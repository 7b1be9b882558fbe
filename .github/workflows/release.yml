name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  tests:
    uses: ./.github/workflows/full.yml
  publish:
    strategy:
      matrix:
        include:
          - { rid: linux-x64, runner: ubuntu-24.04 }
          - { rid: linux-arm64, runner: ubuntu-24.04-arm }
          - { rid: osx-arm64, runner: macos-15 }
          - { rid: win-x64, runner: windows-2025 }
    runs-on: ${{ matrix.runner }}
    defaults:
      run:
        shell: bash
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: dotnet publish Lattice.Cli -c Release -r ${{ matrix.rid }} -o artifacts/lattice
      - name: Check that the binary has the version of the tag, and that a cluster of it works
        run: |
          artifacts/lattice/lattice --version | grep -F "${GITHUB_REF_NAME#v}"
          artifacts/lattice/lattice dev --demo
      - run: packaging/notices.sh ${{ matrix.rid }} >artifacts/lattice/THIRD-PARTY-NOTICES.txt
      - run: tar -czf lattice-${{ matrix.rid }}.tar.gz -C artifacts/lattice lattice THIRD-PARTY-NOTICES.txt -C "$PWD" deploy LICENSE
        if: runner.os != 'Windows'
      - run: 7z a lattice-${{ matrix.rid }}.zip ./artifacts/lattice/lattice.exe ./artifacts/lattice/THIRD-PARTY-NOTICES.txt LICENSE
        if: runner.os == 'Windows'
      - uses: actions/upload-artifact@v7
        with:
          name: lattice-${{ matrix.rid }}
          path: lattice-${{ matrix.rid }}.*
          if-no-files-found: error
  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      # The package of the tool contains the libraries, so it gets their notices.
      - run: dotnet publish Lattice.Cli -c Release -r linux-x64 -p:PublishReadyToRun=false
      - run: mkdir -p artifacts && packaging/notices.sh linux-x64 >artifacts/THIRD-PARTY-NOTICES.txt
      - run: dotnet pack -c Release -o artifacts/packages
      - name: Check that the tool has the version of the tag, and that a cluster of it works
        run: |
          dotnet tool install LatticeKv.Tool --version "${GITHUB_REF_NAME#v}" --tool-path tools --add-source artifacts/packages
          tools/lattice dev --demo
      - uses: actions/upload-artifact@v7
        with:
          name: lattice-packages
          path: artifacts/packages/*
          if-no-files-found: error
  image:
    needs: [tests, publish, packages]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v7
      - uses: docker/setup-qemu-action@v4
      - uses: docker/setup-buildx-action@v4
      - uses: docker/login-action@v4
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - run: >-
          docker buildx build --push --platform linux/amd64,linux/arm64 -f deploy/container/Containerfile
          -t "ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}" .
        shell: bash
  release:
    needs: [tests, publish, packages, image]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          pattern: lattice-*
          merge-multiple: true
      - uses: NuGet/login@v1
        id: nuget
        with:
          user: ${{ secrets.NUGET_USER }}
      - run: dotnet nuget push '*.nupkg' --source nuget.org --api-key "$NUGET_API_KEY" --skip-duplicate
        env:
          NUGET_API_KEY: ${{ steps.nuget.outputs.NUGET_API_KEY }}
      - run: |
          sha256sum -- lattice-*.tar.gz lattice-*.zip *.nupkg > SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --title "$GITHUB_REF_NAME" \
              --notes "[Changelog](https://github.com/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md)" lattice-*.tar.gz lattice-*.zip ./*.nupkg ./*.snupkg SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}
