/** A program that uses the store under a real tracer. It prints its results, and how often it called `query` and `connect`. */
import { createRequire } from 'node:module'
import { postgres } from '@holdfast/store-postgres'

const [tracer, collector, url] = process.argv.slice(2)
// Without a loader, tracers patch only what is required.
const require = createRequire(import.meta.url)

if (tracer === 'dd-trace') {
  require('dd-trace').init({ url: collector, plugins: false, flushInterval: 0 }).use('pg')
} else {
  const { OTLPTraceExporter } = require('@opentelemetry/exporter-trace-otlp-http')
  const { PgInstrumentation } = require('@opentelemetry/instrumentation-pg')
  const { BatchSpanProcessor, NodeTracerProvider } = require('@opentelemetry/sdk-trace-node')
  const exporter = new OTLPTraceExporter({ url: `${collector}/v1/traces` })
  // This provider has no resource detectors.
  const provider = new NodeTracerProvider({ spanProcessors: [new BatchSpanProcessor(exporter)] })
  provider.register()
  new PgInstrumentation().setTracerProvider(provider)
  process.once('beforeExit', () => provider.shutdown())
}

const pg = require('pg')
const calls = { query: 0, connect: 0 }
class Client extends pg.Client {
  query(...given) {
    calls.query += 1
    return super.query(...given)
  }
  connect() {
    calls.connect += 1
    return super.connect()
  }
}

const store = postgres(new pg.Pool({ connectionString: url, Client }))
const signal = AbortSignal.timeout(120_000)
await store.check(tracer, signal)
const record = { stamp: 'a', text: '"s3cret"', timeline: (await store.timeline?.(signal))?.id }
const isSwapped = await store.swap(tracer, undefined, record, signal)
const withRows = { ...record, rows: [{ slot: 0, text: 's3cret' }] }
const areRowsSwapped = await store.swapRows?.(`${tracer}.tickets`, undefined, withRows, signal)

// Calls fail at the server, and one is given up.
const blocker = new Client(url)
await blocker.connect()
await blocker.query('BEGIN; LOCK holdfast')
const failed = await store.read(tracer, signal).catch(String)
const aborted = await store.swap(tracer, 'b', record, AbortSignal.timeout(300)).catch(String)
const failedRows = await store.swapRows?.(`${tracer}.tickets`, 'a', withRows, signal).catch(String)
await store.close()
await blocker.end()

const read = await store.read(tracer, signal)
await store.close()
process.on('exit', () =>
  console.log(
    JSON.stringify({ isSwapped, areRowsSwapped, read, failed, failedRows, aborted, calls }),
  ),
)
