name: Extended tests

on:
  schedule:
    - cron: '17 2 * * 6'
  workflow_dispatch:

permissions:
  contents: read

concurrency: extended

jobs:
  test:
    runs-on: ubuntu-24.04
    strategy:
      fail-fast: false
      matrix:
        # A job may take six hours, so each suite has its own.
        suite: [upgrade, stores, scenarios, manual, deployment, consumers, sweep, models, nemesis, swarm, plants]
    env:
      RESULTS: node_modules/.cache/extended
      KEY: extended-${{ github.run_id }}-${{ matrix.suite }}
    steps:
      - uses: actions/checkout@v7
        with:
          # The upgrade tests check out earlier releases.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          package-manager-cache: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: npx -y pnpm@12 install --frozen-lockfile
      - name: Install the toolchains and the servers
        run: |
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends \
            buildah debian-archive-keyring debootstrap libdlm-dev nftables nginx pgbouncer prometheus spin strace
          # Under sudo, PostgreSQL runs as another user, who must reach its programs.
          programs=$(mktemp -d) && chmod 755 "$programs"
          .ci/toolchains "$programs/languages" --on-demand
          micromamba create --yes --quiet --prefix "$programs/stores" --override-channels --channel conda-forge \
            postgresql etcd redis-server kubernetes-server kubernetes-client
          printf '%s\n' "$programs/languages/bin" "$programs/stores/bin" >>"$GITHUB_PATH"
      - name: Allow the network namespaces of the fault tests
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - name: Resume an earlier attempt of this run
        uses: actions/cache/restore@v6
        with:
          path: ${{ env.RESULTS }}
          key: ${{ env.KEY }}-${{ github.run_attempt }}
          restore-keys: ${{ env.KEY }}-
      - name: Test
        # Leaves time to save the results.
        timeout-minutes: 330
        # The chart's trials need root. Each run has its own seeds.
        run: >-
          ${{ matrix.suite == 'deployment' && 'sudo env "PATH=$PATH"' || '' }}
          npx -y pnpm@12 test:extended ${{ matrix.suite }} --from ${{ github.run_number }}00001
      - if: failure() || cancelled()
        uses: actions/cache/save@v6
        with:
          path: ${{ env.RESULTS }}
          key: ${{ env.KEY }}-${{ github.run_attempt }}
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ matrix.suite }}-${{ github.run_attempt }}
          path: ${{ env.RESULTS }}
          include-hidden-files: true
