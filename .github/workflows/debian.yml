# Runs a script of this repository for the other workflows. The scripts need Debian 12, git's history, and
# root with the right to create namespaces and mounts.
name: Debian 12
on:
  workflow_call:
    inputs:
      command:
        type: string
        required: true
      name:
        description: The name of the artifact with the logs of a failed run.
        type: string
        required: true

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: debian:12
      options: --privileged --init
    env:
      DEBIAN_FRONTEND: noninteractive
      LANG: C.UTF-8
    steps:
      # Without git, the next step would download only the files. git rejects a folder of another user.
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git && chown root .
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      # A release bundles the container's libraries, which are as old as its image.
      - run: apt-get dist-upgrade -y
      # The runner pipes core files to a service, also for containers. One test reads a node's core file.
      - run: echo core >/proc/sys/kernel/core_pattern
      # The release steps also install servers and other versions of RocksDB from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          generate-run-shell: false
          post-cleanup: none
      - run: .github/install-languages
      - run: $COMMAND
        env:
          COMMAND: ${{ inputs.command }}
      - uses: actions/upload-artifact@v4
        if: hashFiles('build/dist/SHA256SUMS') != ''
        with:
          name: dist
          path: build/dist
      # An artifact cannot have sockets, or names with a colon.
      - run: tar -czf logs.tar.gz --ignore-failed-read run jepsen/store build/fuzz/tests/fuzz
        if: failure()
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: logs-${{ inputs.name }}
          path: logs.tar.gz
