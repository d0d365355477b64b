# Advisories appear without any commit, so the audit runs on a schedule, and does not fail unrelated pull requests.
name: Dependency audit

on:
  schedule:
    - cron: "17 5 * * 1"
  pull_request:
    paths: [Directory.Packages.props, src/Iridium.Dashboard/package.json]
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  audit:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: scripts/dev/audit
