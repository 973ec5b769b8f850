// @module-tag extended
import { execFile } from 'node:child_process'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { hasPostgres, type Postgres, startPostgres } from '@holdfast/servers'
import { decode } from '@msgpack/msgpack'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { listen } from './fixtures.ts'

/** The whole environment of the program: a tracer talks to the mock collector, and to nobody else. */
const env = {
  DD_INSTRUMENTATION_TELEMETRY_ENABLED: 'false',
  DD_REMOTE_CONFIGURATION_ENABLED: 'false',
  DD_CRASHTRACKING_ENABLED: 'false',
  DD_FEATURE_FLAGS_ENABLED: 'false',
  DD_TRACE_STARTUP_LOGS: 'false',
}

function spansIn(path: string | undefined, body: Buffer): { name: string }[] {
  if (path === '/v0.4/traces') return decode(body).flat()
  if (path !== '/v1/traces') return []
  const { resourceSpans } = JSON.parse(String(body))
  return resourceSpans.flatMap(({ scopeSpans }) => scopeSpans).flatMap(({ spans }) => spans)
}

describe.skipIf(!hasPostgres)('tracers (skipped where PostgreSQL is not installed)', () => {
  let server: Postgres
  beforeAll(async () => {
    server = await startPostgres()
  })
  afterAll(() => server.stop())

  test.each(['dd-trace', 'OpenTelemetry'])(
    'under %s all spans end, without the secret',
    async (tracer) => {
      const spans: { name: string }[] = []
      const collector = createServer(async (request, response) => {
        spans.push(...spansIn(request.url, await buffer(request)))
        response.end('{}')
      })
      const program = ['--conditions=@holdfast/source', join(import.meta.dirname, 'traced.ts')]
      const args = [
        ...program,
        tracer,
        `http://127.0.0.1:${await listen(collector)}`,
        server.urlOf(),
      ]
      const { stdout } = await promisify(execFile)(process.execPath, args, { env })
      const { calls, ...results } = JSON.parse(stdout)
      expect(results).toEqual({
        isSwapped: true,
        areRowsSwapped: true,
        failedRows: expect.stringContaining('lock timeout'),
        read: { stamp: 'a', text: '"s3cret"' },
        failed: expect.stringContaining('lock timeout'),
        aborted: expect.stringContaining('TimeoutError'),
      })
      // A tracer exports only spans that have ended.
      const count = (call: string) =>
        spans.filter(({ name }) => name.startsWith(`pg.${call}`)).length
      expect(count('query')).toBe(calls.query)
      if (tracer === 'OpenTelemetry') expect(count('connect')).toBe(calls.connect)
      expect(JSON.stringify(spans)).toContain('holdfast.secret')
      expect(JSON.stringify(spans)).not.toContain('s3cret')
    },
  )
})
