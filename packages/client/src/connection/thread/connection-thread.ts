/**
 * The keepalive thread of a process. It only watches, until a program with locks blocks its event loop. Then it keeps
 * that program's session alive until the event loop runs again.
 *
 * Invariant: it loads no file during a block, in which the program may remove its installation. The published package
 * has this script as one text, which contains the driver. There the `import` only evaluates it, so an idle thread stays small.
 */

import { type MessagePort, workerData } from 'node:worker_threads'
import type { KeepaliveDriver } from './keepalive-driver.ts'
import type { LoadRequest, Watched, WatchRequest } from './thread-messages.ts'
import { Watch } from './watch.ts'

let Driver: typeof KeepaliveDriver | undefined
/** The program's default CAs, until this thread trusts them. */
let newCas: readonly string[] | undefined

export async function loadDriver(): Promise<void> {
  Driver ??= (await import('./keepalive-driver.ts')).KeepaliveDriver
}

function startDriver(watched: Watched): KeepaliveDriver | undefined {
  const { published, nodes } = watched.known
  if (Driver === undefined) return void loadDriver()
  if (newCas) Driver.trustCas(newCas)
  newCas = undefined
  return published && nodes && Driver.renew(watched, published, nodes)
}

async function load({ transport, port }: LoadRequest): Promise<void> {
  await loadDriver()
  // The program's own dial reports a module that cannot be loaded.
  await Driver?.loadTransport(transport).catch(() => undefined)
  port.close()
}

type Request = WatchRequest | LoadRequest | { readonly cas: readonly string[] }

const requests: MessagePort = workerData
requests.on('message', (request: Request) => {
  if ('cas' in request) newCas = request.cas
  else if ('transport' in request) void load(request)
  else new Watch(request, startDriver)
})
