# The long tests take too long to decide whether a commit may land, so they run once a day, and before a release.
name: Nightly

on:
  schedule:
    - cron: "23 2 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  # One after another, the steps can exceed the time limit of a job.
  list:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      steps: ${{ steps.list.outputs.steps }}
    steps:
      - uses: actions/checkout@v5
      - id: list
        run: echo "steps=$(.ci/nightly --list | jq -Rcn '[inputs]')" >>"$GITHUB_OUTPUT"

  long-tests:
    needs: list
    uses: ./.github/workflows/ci.yml
    with:
      script: nightly
      jobs: ${{ needs.list.outputs.steps }}
