# Publishes the commit of a tag such as v1.2.0. docs/CONTRIBUTING.md has the checklist that comes first.
name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/ci.yml

  long-tests:
    uses: ./.github/workflows/nightly.yml

  audit:
    uses: ./.github/workflows/audit.yml

  pack:
    # The native worker needs a glibc that is as new as the one that it was linked with.
    runs-on: ubuntu-22.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - name: Check that the checklist was followed
        run: scripts/dev/release-notes "${GITHUB_REF_NAME#v}" >"$RUNNER_TEMP/notes.md"
      - name: Pack
        run: |
          worker=$RUNNER_TEMP/iridium-worker
          options=(-p:ContinuousIntegrationBuild=true "-p:RepositoryFilesUrl=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME")
          dotnet build -c Release "${options[@]}"
          scripts/dev/native-worker src/Iridium.Node/bin/Release/net11.0 "$worker"
          dotnet pack --no-build -o "$RUNNER_TEMP/packages" "-p:NativeWorker=$worker" "${options[@]}"
          rm "$RUNNER_TEMP"/packages/iridium.[0-9]*
          dotnet restore src/Iridium.Node -p:PackPrecompiled=true -p:PublishReadyToRun=true
          dotnet pack src/Iridium.Node --no-restore -o "$RUNNER_TEMP/packages" -p:PackPrecompiled=true "${options[@]}"
      - name: Write the bills of materials
        run: scripts/dev/sbom "$RUNNER_TEMP/packages"
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: |
            ${{ runner.temp }}/notes.md
            ${{ runner.temp }}/packages
          if-no-files-found: error

  publish:
    needs: [test, long-tests, audit, pack]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: release
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - name: Push the packages and their symbols
        env:
          NUGET_API_KEY: ${{ secrets.NUGET_API_KEY }}
        run: dotnet nuget push 'packages/*.nupkg' --source nuget.org --api-key "$NUGET_API_KEY" --skip-duplicate
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          IS_PRERELEASE: ${{ contains(github.ref_name, '-') }}
        run: gh release create "$GITHUB_REF_NAME" packages/* --notes-file notes.md --verify-tag "--prerelease=$IS_PRERELEASE"
