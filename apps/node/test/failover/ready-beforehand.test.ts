// @module-tag extended
/** A failover and the keepalive thread need nothing that the program can use up or remove. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { TIMING_WAN } from '@holdfast/membership'
import { sqlite } from '@holdfast/store-sqlite'
import { expect, onTestFinished, test } from 'vitest'
import { createNode, type Node } from '../../src/index.ts'

const token = 'a-token-for-the-clients'
const file = fileURLToPath(new URL('../support/hampered-program.ts', import.meta.url))
const promiseMs = 6_000
const onLinux = test.runIf(process.platform === 'linux')

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'hampered-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

async function startNode(name: string, more = {}): Promise<Node> {
  const timing = { ...TIMING_WAN, promiseMs }
  const usual = { listen: { port: 0 }, timing, quickStart: true, clientToken: token }
  const node = await createNode({ name, ...usual, ...more })
  onTestFinished(() => node.close())
  await using own = await node.connect()
  await own.ready()
  return node
}

/** Resolves when the program has its lock, with a function that asks whether it still has it. */
async function startProgram(order: object, limit = '-c 0', cwd = newFolder()) {
  const words = JSON.stringify({ token, name: 'a', ...order })
  const command = [process.execPath, '--conditions=@holdfast/source', file, words]
  const program = spawn('sh', ['-c', `ulimit -c 0; ulimit ${limit}; exec "$@"`, '-', ...command], {
    cwd,
  })
  onTestFinished(() => void program.kill('SIGKILL'))
  let errors = ''
  program.stderr.on('data', (text) => {
    errors += text
  })
  const lines = createInterface(program.stdout)[Symbol.asyncIterator]()
  expect((await lines.next()).value, errors).toBe('ready')
  return async (afterMs = promiseMs + 1_500): Promise<string> => {
    await delay(afterMs)
    writeFileSync(join(cwd, 'go'), '')
    return (await lines.next()).value ?? errors
  }
}

test.each([
  ['blocks', {}],
  ['runs', { runningLoop: true }],
])('a program with one address %s while all nodes are replaced', async (_, more) => {
  const path = join(newFolder(), 'holdfast.db')
  const start = (name: string) => startNode(name, { store: sqlite(path), timing: 'wan' })
  const nodes = [await start('n1'), await start('n2')]
  const ask = await startProgram({ address: nodes[0].address, ...more })
  for (const name of ['n3', 'n4', 'n5']) {
    nodes.push(await start(name))
    await delay(2_000)
    await nodes.shift().leave()
  }
  expect(await ask(0)).toBe('held true')
})

test('programs work in steps while each node restarts', async () => {
  const path = join(newFolder(), 'holdfast.db')
  const start = (name: string, port = 0) =>
    startNode(name, { store: sqlite(path), timing: 'wan', listen: { port } })
  const nodes = [await start('n1'), await start('n2'), await start('n3')]
  const address = nodes.map((node) => node.address)
  const asks = []
  for (const stepMs of [1_300, 5_000, 12_000])
    asks.push(
      await startProgram({
        address,
        name: `${stepMs}`,
        stepMs,
        options: { sessionTimeoutMs: 10_000 },
      }),
    )
  for (const node of nodes) {
    await node.leave()
    await start(node.name, Number(new URL(node.address).port))
  }
  expect(await Promise.all(asks.map((ask) => ask()))).toEqual(asks.map(() => 'held true'))
})

onLinux(
  'a program blocks with a full pool and no CA file, and knows its node by name',
  async () => {
    const cwd = newFolder()
    const subject = '-subj /CN=n1 -addext subjectAltName=DNS:localhost,DNS:n1'
    const request = `req -x509 -newkey ed25519 -nodes -keyout key -out ca ${subject}`
    execFileSync('openssl', request.split(' '), { cwd, stdio: 'ignore' })
    const [cert, key] = ['ca', 'key'].map((name) => readFileSync(join(cwd, name), 'utf8'))
    const node = await startNode('n1', { tls: { cert, key } })
    const address = `wss://localhost:${new URL(node.address).port}`
    const order = { address, options: { tls: { caFile: 'ca' } }, fullPool: true, removed: ['ca'] }
    expect(await (await startProgram(order, undefined, cwd))()).toBe('held true')
  },
)

onLinux('the connection of a program with a full pool is reset', async () => {
  const node = await startNode('n1')
  const cuts = []
  const proxy = createServer((near) => {
    const far = connect(Number(new URL(node.address).port), '127.0.0.1')
    const cut = (): void => void [near.destroy(), far.destroy()]
    cuts.push(cut)
    near.on('error', cut).pipe(far).on('error', cut).pipe(near)
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void proxy.close())
  const address = `ws://localhost:${proxy.address().port}`
  const options = { follow: false, direct: false }
  const ask = await startProgram({ address, options, fullPool: true, runningLoop: true })
  for (const cut of cuts) cut()
  expect(await ask()).toBe('held true')
})

test("a program removes its transport's module, and blocks", async () => {
  const cwd = newFolder()
  const adapter = new URL('../../../../packages/transport-tcp/src/index.ts', import.meta.url)
  const module = `import { tcpTransport } from '${adapter}'
    export default (identity, { listen }) =>
      tcpTransport({ identity, listen, tokens: { client: '${token}', peer: '${token}-peer' } })`
  const [ofNode, ofProgram] = ['node.mjs', 'program.mjs'].map((name) => join(cwd, name))
  for (const path of [ofNode, ofProgram]) writeFileSync(path, module)
  const transport = { module: ofNode, options: { listen: { host: '127.0.0.1', port: 0 } } }
  const { address } = await startNode('n1', { listen: undefined, transport })
  const order = { address, options: { transport: ofProgram }, removed: [ofProgram] }
  expect(await (await startProgram(order, undefined, cwd))()).toBe('held true')
})

onLinux('a thread that has found no descriptor starts later', async () => {
  const { address } = await startNode('n1')
  expect(await (await startProgram({ address, noDescriptors: true }, '-n 256'))()).toBe('held true')
})
