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
  long-tests:
    uses: ./.github/workflows/ci.yml
    with:
      script: nightly
