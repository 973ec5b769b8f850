/** A small imitation of the API server, for answers that a real one does not give on demand. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { ServerResponse } from 'node:http'
import { createServer } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { kubernetes } from '@holdfast/store-kubernetes'
import { onTestFinished } from 'vitest'

type Answer = readonly [status: number, body: unknown, headers?: Record<string, string>]
/** Replaces the handling of one request. `usual` executes it. */
type Step = (usual: () => Answer, response: ServerResponse) => Answer | Promise<Answer>

export const pass: Step = (usual) => usual()
export const fail =
  (status: number, message = '', headers = {}): Step =>
  () => [status, { kind: 'Status', message }, headers]

function certify(cwd: string, address: string) {
  const line = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=mock
    -keyout key -out ca.crt -addext subjectAltName=IP:${address}`
  execFileSync('openssl', line.split(/\s+/), { cwd, stdio: 'ignore' })
  return { key: readFileSync(join(cwd, 'key')), cert: readFileSync(join(cwd, 'ca.crt')) }
}

function mockSecret(sizes: number[]) {
  const metadata = { uid: 'one', resourceVersion: '1' }
  const secret = { kind: 'Secret', type: 'Opaque', metadata, data: {} }
  const change = (data = {}): Answer => {
    Object.assign(secret.data, data)
    sizes.push(Object.values(secret.data).map(atob).join('').length)
    metadata.resourceVersion += '1'
    return [200, secret]
  }
  const execute = (patch): Answer => {
    if (!patch) return [200, secret]
    const version = patch.metadata?.resourceVersion ?? metadata.resourceVersion
    return version === metadata.resourceVersion ? change(patch.data) : [409, { kind: 'Status' }]
  }
  return { secret, change, execute }
}

export async function startMock(host = '127.0.0.1') {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-account-'))
  const write = (name: string, content: string) => writeFileSync(join(folder, name), content)
  write('token', 'first')
  write('namespace', 'shop')
  /** The bytes of each version of both Secrets. */
  const sizes: number[] = []
  const [main, tickets] = [mockSecret(sizes), mockSecret(sizes)]
  /** The methods that the Role refuses on the Secret of the tickets. */
  const refused = new Set<string>()
  const execute = ({ url, method }, patch): Answer => {
    if (!url.includes('.tickets')) return main.execute(patch)
    if (!refused.has(method)) return tickets.execute(patch)
    return [403, { kind: 'Status', message: `cannot ${method} resource "secrets"` }]
  }
  const steps: Step[] = []
  const requests: string[] = []
  const server = createServer(certify(folder, host), async (request, response) => {
    const sent = await text(request)
    requests.push(`${request.method} ${request.headers.authorization}`)
    const step = steps.shift() ?? pass
    const [status, body, headers] = await step(
      () => execute(request, sent && JSON.parse(sent)),
      response,
    )
    // Without idle connections, no stall of the test can meet their timeout.
    response.writeHead(status, { connection: 'close', ...headers }).end(JSON.stringify(body))
  })
  await once(server.listen(0, host), 'listening')
  onTestFinished(() => {
    server.close().closeAllConnections()
    rmSync(folder, { recursive: true })
  })
  const { port } = server.address()
  const authority = `${host.includes(':') ? `[${host}]` : host}:${port}`
  const options = { server: `https://${authority}`, serviceAccountDir: folder }
  const renew = (address = host) => server.setSecureContext(certify(folder, address))
  return {
    store: kubernetes(options),
    options,
    port,
    secret: main.secret,
    tickets: tickets.secret,
    refused,
    sizes,
    steps,
    requests,
    change: main.change,
    write,
    renew,
  }
}
