/** The web console's HTTP server. It serves the page and cluster data on loopback, at a secret URL. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Cluster } from '@holdfast/client'
import { ConsoleQueries } from '../queries/console-queries.ts'
import { type File, loadFiles, POLICY } from './files.ts'
import { refusalOf } from './guard.ts'

/** The options of `startConsole`. */
export interface ConsoleOptions {
  /** The page shows what this client may read. The console does not close it. */
  readonly cluster: Cluster
  /** The port on 127.0.0.1. Default 0, a free one. */
  readonly port?: number
}

/** A console that serves its page. */
export interface RunningConsole extends AsyncDisposable {
  /** The URL of the page. It contains a secret that changes at each start. */
  readonly address: string
  /** Stops serving and polling the cluster, and closes the connections of open pages. */
  close(): Promise<void>
}

const HEADERS = {
  'content-security-policy': POLICY,
  'cache-control': 'no-store',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
}

interface Answer extends Partial<File> {
  readonly status: number
}

/** Serves the page. Rejects with the error of the system when the port cannot be used. */
export async function startConsole({ cluster, port = 0 }: ConsoleOptions): Promise<RunningConsole> {
  const secret = randomBytes(16).toString('hex')
  const consoleQueries = new ConsoleQueries(cluster)
  const answer = answersOf(consoleQueries, await loadFiles())
  const server = createServer((request, response) => {
    void Promise.resolve(refusalOf(request, secret) ?? answer(request)).then((found: Answer) => {
      const { status, type = 'text/plain', text } = found
      response.writeHead(status, { ...HEADERS, 'content-type': `${type}; charset=utf-8` }).end(text)
    })
  })
  await once(server.listen({ host: '127.0.0.1', port, exclusive: true }), 'listening')
  const closed = new AbortController()
  void consoleQueries.record(closed.signal)
  const close = (): Promise<void> => {
    closed.abort()
    return new Promise((resolve) => server.close(() => resolve()).closeAllConnections())
  }
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}/${secret}/`
  return { address, close, [Symbol.asyncDispose]: close }
}

function answersOf(
  consoleQueries: ConsoleQueries,
  files: ReadonlyMap<string, File>,
): (request: IncomingMessage) => Promise<Answer> {
  const queries = new Map<string, (text: string) => Promise<unknown>>([
    ['state', (since) => consoleQueries.state(Number(since))],
    ['locks', (search) => consoleQueries.locks(search)],
    ['chain', (key) => consoleQueries.chain(key)],
  ])
  return async ({ url = '' }) => {
    const [, path, search] = /^\/[^/]*\/([^?]*)(.*)$/s.exec(url) ?? []
    if (path === undefined) return { status: 404, text: 'The address must end with a slash.' }
    const query = queries.get(path)
    if (query !== undefined) {
      const found = await query(new URLSearchParams(search).get('of') ?? '')
      return { status: 200, type: 'application/json', text: JSON.stringify(found) }
    }
    const file = files.get(path)
    return file === undefined
      ? { status: 404, text: 'There is no such file.' }
      : { status: 200, ...file }
  }
}
