/** Serves a node's health checks and metrics over HTTP. Read-only: it accepts no admin commands. */
import type { IncomingMessage, Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { NodeStatus, Trouble } from '@holdfast/session/internal'
import { messageOf, NodeError } from '../options/errors.ts'
import type { HttpOptions } from '../options/options.ts'
import type { MetricsSource, Page } from './metrics.ts'

export interface HttpServer {
  /** The address, such as `http://127.0.0.1:7500`. */
  readonly address: string
  close(): Promise<void>
}

interface Answer {
  readonly status: number
  readonly text: string
  readonly type?: string
}

const SETTINGS = {
  maxHeaderSize: 8_192,
  headersTimeout: 5_000,
  requestTimeout: 10_000,
  // A node without a free descriptor can still answer a scraper that has kept its connection.
  keepAliveTimeout: 65_000,
  // Node.js enforces the timeouts above only at this interval. Until then, idle connections can lock out a
  // health probe.
  connectionsCheckingInterval: 1_000,
}
const CONNECTIONS_MAX = 64

/** Rejects with `NodeError` (`listen-failed`) when the port in the options is taken. */
export async function startHttpServer(
  { host = '127.0.0.1', port }: HttpOptions,
  nodePort: number,
  node: MetricsSource,
): Promise<HttpServer> {
  const answer = answersOf(node)
  // An `import` of this module would load all of `fetch`.
  const { createServer } = process.getBuiltinModule('node:http')
  const server = createServer(SETTINGS, (request, response) => {
    void answer(request).then(({ status, text, type = 'text/plain' }) => {
      response.writeHead(status, { 'content-type': type, 'cache-control': 'no-store' })
      response.end(request.method === 'HEAD' ? '' : text)
    })
  })
  server.maxConnections = CONNECTIONS_MAX
  server.on('connection', () =>
    server.getConnections(
      (_, count) => count > CONNECTIONS_MAX / 2 && server.closeIdleConnections(),
    ),
  )
  server.unref()
  const wanted = port ?? (nodePort === 0 ? 0 : nodePort + 100)
  try {
    await listen(server, host, wanted)
  } catch (cause) {
    const advice = 'choose another port for health and metrics'
    if (port !== undefined) {
      throw new NodeError(`http: ${messageOf(cause)}; ${advice}`, { code: 'listen-failed', cause })
    }
    await listen(server, host, 0)
  }
  // A failed `accept`, as in a flood of connections, must not end the process.
  server.on('error', () => undefined)
  const at = server.address() as AddressInfo
  return {
    address: `http://${host.includes(':') ? `[${host}]` : host}:${at.port}`,
    async close() {
      const closed = new Promise<void>((resolve) => void server.close(() => resolve()))
      server.closeAllConnections()
      await closed
    },
  }
}

function listen(server: Server, host: string, port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject)
    server.listen({ host, port, exclusive: true }, () => {
      server.off('error', reject)
      resolve()
    })
  })
}

type Answers = (request: IncomingMessage) => Promise<Answer>

function answersOf(node: MetricsSource): Answers {
  let metrics: Promise<(token: string) => Promise<Page>> | undefined
  const writeMetrics = async (token: string): Promise<Answer> => {
    metrics ??= import('./metrics.ts').then(({ createMetrics }) => createMetrics(node))
    const { type, text } = await (await metrics)(token)
    return { status: 200, type, text }
  }
  const pages: Readonly<Record<string, (token: string) => Promise<Answer>>> = {
    // A process that answers is alive. A node that lacks a quorum or awaits a takeover must not be killed.
    '/livez': async () =>
      node.isOver() ? { status: 503, text: 'stopped\n' } : { status: 200, text: 'alive\n' },
    '/readyz': () => readiness(node),
    '/metrics': writeMetrics,
  }
  return async ({ method, url = '', headers }) => {
    const [path = ''] = url.split('?')
    const page = Object.hasOwn(pages, path) ? pages[path] : undefined
    if (page === undefined) {
      return { status: 404, text: `there are ${Object.keys(pages).join(', ')}\n` }
    }
    if (method !== 'GET' && method !== 'HEAD') return { status: 405, text: 'only GET is served\n' }
    try {
      return await page(headers.authorization?.replace(/^Bearer +/i, '') ?? '')
    } catch (error) {
      return { status: 503, text: `not ready: ${messageOf(error)}\n` }
    }
  }
}

async function readiness(node: MetricsSource): Promise<Answer> {
  const status = await node.status()
  const trouble = status.trouble ?? whyUnready(node, status)
  if (trouble === undefined) return { status: 200, text: 'ready\n' }
  return { status: 503, text: `not ready: ${trouble.why}; to help: ${trouble.help}\n` }
}

/**
 * A quick takeover leaves a member ready; otherwise one node's failure would make all others unready. So does a
 * recovery, which may need clients to reach the node.
 */
function whyUnready(source: MetricsSource, status: NodeStatus): Trouble | undefined {
  const { node, impaired = [] } = status
  // A disruption budget then protects the other voters. A full node must stay open for failovers.
  const own = impaired.find((one) => one.node === node && ['disk', 'listener'].includes(one.what))
  if (own !== undefined) return { why: `${node} ${own.why}`, help: own.help }
  const { availability } = source.tally
  const state = availability.stateOf(status)
  if (state === 'witness') return undefined
  if (state === 'drained')
    return { why: `${node} is drained`, help: `restart it, or run holdfast resume ${node}` }
  const timing = source.running()?.machine.membership.timing
  if (state === 'awaiting-takeover' && timing && availability.isTakeoverSlow(status, timing))
    return { why: `${node} waits to take over from lost members`, help: takeoverHelp(status) }
  if (availability.wasActive) return undefined
  const why = `${node} has just been let in, and its view is not active yet`
  return { why, help: 'wait a few seconds' }
}

function takeoverHelp({ store, unfenced }: NodeStatus): string {
  if (store?.waitMs) return `wait ${Math.ceil(store.waitMs / 1_000)} s, until their leases expire`
  return unfenced ? `make the fence of ${unfenced.join(', ')} succeed` : 'see holdfast status'
}
