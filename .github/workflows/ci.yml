name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      script:
        description: The script in .ci that runs on Linux.
        type: string
        default: run
      jobs:
        description: A JSON array of the script's arguments, each of which gets a machine.
        type: string

permissions:
  contents: read

concurrency:
  group: ci-${{ inputs.script || 'run' }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

env:
  DOTNET_NOLOGO: 1
  DOTNET_CLI_TELEMETRY_OPTOUT: 1

jobs:
  linux:
    name: .ci/${{ inputs.script || 'run' }} ${{ matrix.job }}
    strategy:
      fail-fast: false
      matrix:
        job: ${{ fromJSON(inputs.jobs || '["core", "suites", "stories", "browser", "checks"]') }}
    runs-on: ubuntu-latest
    timeout-minutes: ${{ inputs.script == 'nightly' && 180 || 40 }}
    # The checks need Debian's packages, and a privileged root for network namespaces. Without an init process, nothing
    # would reap the workers of the nodes that tests kill.
    container:
      image: debian:12
      options: --init --privileged
    steps:
      - name: Install what the checks cannot install themselves
        run: |
          apt-get update
          apt-get install -y --no-install-recommends bzip2 ca-certificates curl git libicu72 postgresql procps
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          # The nightly upgrade test finds its baseline in the history.
          fetch-depth: 0
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: .ci/"$SCRIPT" "$JOB"
        env:
          JOB: ${{ matrix.job }}
          SCRIPT: ${{ inputs.script || 'run' }}

  other-systems:
    if: inputs.script != 'nightly'
    name: Smoke test on ${{ matrix.os }}
    strategy:
      fail-fast: false
      matrix:
        os: [windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: dotnet build
      - run: scripts/dev/smoke-test
