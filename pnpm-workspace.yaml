packages:
  - packages/*
  - apps/*
  - tooling/*

# The root names its versions itself, because npm reads its package.json for an install from git.
catalog:
  '@bomb.sh/tab': 0.0.24
  '@dagrejs/dagre': 3.1.5
  '@humanwhocodes/momoa': 3.3.16
  '@msgpack/msgpack': 3.1.5
  '@opentelemetry/api': 1.10.0
  '@opentelemetry/exporter-trace-otlp-http': 0.303.0
  '@opentelemetry/instrumentation-pg': 0.80.0
  '@opentelemetry/sdk-trace-node': 2.12.2
  '@types/node-zookeeper-client': 1.1.0
  '@types/pg': 8.23.1
  '@types/proper-lockfile': 4.1.4
  '@types/ws': 8.18.2
  async-mutex: 0.6.0
  commander: 15.1.0
  cross-spawn: 8.0.0
  dd-trace: 6.24.0
  docsify: 5.1.0
  drizzle-orm: 0.45.4
  esbuild: 0.28.2
  etcd3: 1.1.2
  get-port: 7.2.0
  ioredis: 6.2.0
  kysely: 0.29.10
  lit-html: 3.3.3
  markdown-table: 3.1.0
  node-zookeeper-client: 1.1.3
  leven: 4.1.0
  pg: 8.23.1
  picocolors: 1.1.1
  playwright-core: 1.66.1
  prismjs: 1.30.1
  '@prometheus-io/client': 0.16.1
  proper-lockfile: 4.1.2
  redis-semaphore: ^6.0.0
  redlock: 5.0.0-beta.2
  string-width: 9.0.0
  # typedoc works with TypeScript up to 6.0, so tooling/reference has that release.
  typedoc: 0.28.20
  typedoc-plugin-markdown: 4.14.2
  uplot: 1.6.32
  vitest: 5.1.2
  ws: ^8.23.4
  yaml: 2.9.1
  zod: 4.7.3

# The first script of a fresh clone installs by itself.
verifyDepsBeforeRun: install
# pnpm runs as it was started; it does not replace itself with the pinned build.
pmOnFail: ignore
# Takes out of a package what only the repository needs.
pnpmfile: tooling/publish/pnpmfile.mjs
# The tests need only the tracing of dd-trace, and none of its native add-ons.
overrides:
  'dd-trace>@datadog/libdatadog': '-'
  'dd-trace>@datadog/libdatadog-extras': '-'
  'dd-trace>@datadog/native-appsec': '-'
  'dd-trace>@datadog/native-iast-taint-tracking': '-'
  'dd-trace>@datadog/native-metrics': '-'
  'dd-trace>@datadog/pprof': '-'
  'dd-trace>@datadog/wasm-js-rewriter': '-'
  'dd-trace>oxc-parser': '-'
allowBuilds:
  docsify: false
  esbuild: false
  protobufjs: false
