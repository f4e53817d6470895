name: Release
on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

jobs:
  build:
    uses: ./.github/workflows/debian.yml
    with:
      name: release
      command: .ci/run --release

  jepsen:
    uses: ./.github/workflows/debian.yml
    with:
      name: jepsen
      command: .ci/nightly jepsen

  # Only this job may write, and it runs no code of the repository. A maintainer publishes the draft.
  draft:
    needs: [build, jepsen]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: dist
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "Quorder $GITHUB_REF_NAME" ./*
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
