// @module-tag extended
/** Bursts at real nodes with default options. They need an idle machine. */
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { createServer } from 'node:tls'
import { fileURLToPath } from 'node:url'
import { expect, onTestFinished, test } from 'vitest'
import { launchPlayCluster } from '../support/play-cluster.ts'

const file = new URL('./burst-program.ts', import.meta.url)

test.each([
  ['acquire', 'plain', 700],
  ['request', 'long-timeout', 700],
  // The node reads these as fast as any, and each call in its queue has a full record.
  ['request', 'one-name', 1_000],
  ['tryAcquire', 'short-timeout', 700],
  ['request', 'shared-signal', 800],
  // A loop this long also starts the thread of the side connection, which takes about 45 MiB.
  ['request', 'own-signal', 800],
  // These signals and their errors take almost 700 MiB without the client, and the peak varies by 250 MiB.
  ['request', 'timeout-signal', 1_300],
  ['request', 'child', 700],
  ['enqueue', 'plain', 700],
  // The keepalive thread adds about 135 MiB here.
  ['adopt', 'plain', 800],
  // The program holds 250,000 locks before its burst.
  ['convert', 'plain', 1_100],
  ['unlock', 'plain', 800],
  // The peak varies widely from run to run.
  ['webLocks', 'plain', 1_400],
  ['write', 'plain', 700],
  ['requestAll', 'plain', 700],
  ['semaphore', 'short-timeout', 1_000],
  ['semaphore-100', 'shared-signal', 1_000],
  // Each caller has a request at the turnstile, and a signal to cancel it.
  ['semaphore-100', 'plain', 1_800],
])('%s, %s: 250,000 calls cost no lock and less than %i MiB', async (method, way, maxMiB) => {
  await using cluster = await launchPlayCluster({ nodes: 3 })
  // With a large heap limit V8 collects late, so the peak would depend on the machine and on chance.
  const program = cluster.script(file, [method, way], {
    NODE_OPTIONS: `--max-old-space-size=${maxMiB}`,
  })
  await program.said('}}')
  process.stdout.write(`${method}, ${way}: ${program.stdout()}`)
  const { isHeld, peakMiB } = JSON.parse(program.stdout())
  expect(isHeld).toBe(true)
  expect(peakMiB).toBeLessThan(maxMiB)
})

const certificates = new URL(
  '../../../../packages/transport-ws/test/certificates/',
  import.meta.url,
)
const pem = (name: string): string => fileURLToPath(new URL(`${name}.pem`, certificates))

/** A load balancer that ends TLS, and gives each connection to the next node. Resolves with its port. */
async function startBalancer(addresses: readonly string[]): Promise<number> {
  let count = 0
  const [cert, key] = ['n1-cert', 'n1-key'].map((name) => readFileSync(pem(name)))
  const server = createServer({ cert, key, noDelay: true }, (client) => {
    count += 1
    const { port } = new URL(addresses[count % addresses.length])
    const node = connect(Number(port), '127.0.0.1').setNoDelay()
    client.on('error', () => node.destroy()).pipe(node)
    node.on('error', () => client.destroy()).pipe(client)
  })
  onTestFinished(() => void server.close())
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve))
  return server.address().port
}

test.each([
  ['wss', 'request', 'plain', 250_000],
  ['tls', 'enqueue', 'plain', 250_000],
  ['tls', 'request', 'checks', 20_000],
  ['ws', 'request', 'values', 20_000],
  ['ws', 'convert', 'values', 20_000],
])(
  'over %s, %s, %s: %i calls in a loop of 8 s cost no lock',
  async (scheme, method, way, count) => {
    await using cluster = await launchPlayCluster({ nodes: 3 })
    const secure = {
      HOLDFAST_ADDRESS: `${scheme}://127.0.0.1:${await startBalancer(cluster.addresses)}`,
      NODE_EXTRA_CA_CERTS: pem('authority'),
    }
    const args = [method, way, String(count), '8000']
    const program = cluster.script(file, args, scheme === 'ws' ? {} : secure)
    await program.said('}}')
    process.stdout.write(`${scheme}, ${method}, ${way}: ${program.stdout()}`)
    expect(JSON.parse(program.stdout())).toMatchObject({
      isHeld: true,
      outcomes: { granted: count },
    })
  },
)
