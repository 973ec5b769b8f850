// @module-tag extended
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from '@holdfast/client'
import getPort from 'get-port'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { startProgram } from './program.ts'

const pathOf = (path: string) => join(import.meta.dirname, '../../..', path)
const UDP = pathOf('packages/transport/examples/udp-transport.ts')
const MAIN = pathOf('apps/cli/src/main.ts')
const folder = mkdtempSync(join(tmpdir(), 'holdfast-own-transport-'))
afterAll(() => rmSync(folder, { recursive: true }))

function start(file: string, words: readonly string[], environment = {}) {
  const program = startProgram(file, words, environment)
  onTestFinished(async () => {
    program.kill('SIGKILL')
    await program.ended
  })
  return program
}

async function holdfast(words: readonly string[], environment = {}) {
  const program = start(MAIN, words, environment)
  return { code: await program.ended, text: program.lines.join(' ').replace(/\s+/g, ' ') }
}

test(
  'the example runs nodes, a client, the command and members over UDP',
  { tags: 'slow' },
  async () => {
    const script = `#!/bin/sh\nexec "${process.execPath}" -C @holdfast/source "${MAIN}" "$@"\n`
    mkdirSync(join(folder, 'bin'))
    writeFileSync(join(folder, 'bin/holdfast'), script, { mode: 0o755 })
    const example = pathOf('apps/docs/examples/own-transport/all-four.ts')
    const program = start(example, [UDP, join(folder, 'example.db')], { PATH: join(folder, 'bin') })
    const code = await program.ended
    const text = program.lines.join('\n')
    expect(text).toMatch(/lock is held.*Members: n1, n2.*are in east and west/s)
    // That warning needs a renewal by the thread.
    expect(text).toMatch(/HoldfastBlockWarning/)
    expect(text).not.toMatch(/thread/)
    expect(code).toBe(0)
  },
  120_000,
)

test('daemons serve the commands, and a blocked client outlives its node', async () => {
  const ports = [await getPort(), await getPort(), await getPort()]
  const addresses = ports.map((port) => `udp://127.0.0.1:${port}`)
  const token = 'the-token-of-the-clients'
  const nodes = ports.map((port, at) => {
    const config = join(folder, `n${at}.json`)
    const settings = {
      ...{ name: `n${at}`, dataDir: join(folder, `n${at}`), quickStart: true, httpPort: 0 },
      ...{ peers: addresses.map((address, of) => `n${of}=${address}`), clientToken: token },
      ...{ transport: UDP, transportOptions: { port }, peerToken: 'the-token-of-the-peers' },
    }
    writeFileSync(config, JSON.stringify(settings), { mode: 0o600 })
    return start(MAIN, ['node', '--config', config])
  })
  await using cluster = await connect(addresses[0], { transport: UDP, token, patienceMs: 60_000 })
  const lock = await cluster.lockspace('default').acquire('a', { timeoutMs: 60_000 })

  const environment = { HOLDFAST_TRANSPORT: UDP, HOLDFAST_ADDRESS: addresses[1] }
  expect(await holdfast(['run', 'b', 'echo', 'ran'], environment)).toEqual({ code: 0, text: 'ran' })
  const shell = start(MAIN, ['shell'], environment)
  shell.type('request x c EX')
  await shell.said(/granted/)
  const agent = start(MAIN, ['agent'], environment)
  agent.type(JSON.stringify({ kind: 'hello', version: 1 }))
  await agent.said(/"callsMax"/)
  const wrong = { ...environment, HOLDFAST_ACCESS_TOKEN: 'the-token-of-nobody' }
  expect((await holdfast(['status'], wrong)).text).toMatch(/token of a client is missing or wrong/)

  nodes[0].kill('SIGKILL')
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 14_000)
  expect(lock.held).toBe(true)
  await lock.convert('PR')
  expect((await holdfast(['locks'], environment)).text).toMatch(/\ba\b.*PR/)
})

test('declare-dead asks a member through its transport, or not at all', async () => {
  const store = ['--store', `sqlite:${join(folder, 'dead.db')}`]
  const both = [...store, '--transport', UDP]
  const node = start(MAIN, ['node', '--quick-start', '--http-port', '0', ...both])
  await expect.poll(async () => (await holdfast(['status', ...both])).code).toBe(0)
  node.kill('SIGKILL')
  expect((await holdfast(['declare-dead', '--yes', ...store])).text).toMatch(/give --transport/)
  expect((await holdfast(['declare-dead', '--yes', ...both])).text).toMatch(/Declared dead/)
})

test.for([
  [['status', '--transport', './none.js', '--address', 'x'], /none.js is not found/],
  [['status', '--transport', UDP], /needs --address or --store/],
  [['status', '--address', 'udp://127.0.0.1:1'], /unless you give --transport/],
  [['status', '--transport', UDP, '--transport-options', 'secret'], /^(?!.*secret).*JSON object/],
  [['node', '--name', 'n', '--transport', UDP, '--port', '1'], /port: a custom transport does not/],
])('a wrong setting gets a sentence: %j', async ([words, sentence]) => {
  const { code, text } = await holdfast(words)
  expect(text).toMatch(sentence)
  expect(code).not.toBe(0)
})
