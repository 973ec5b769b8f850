// @module-tag extended
import { spawn, spawnSync } from 'node:child_process'
import { on, once } from 'node:events'
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { createNode } from '@holdfast/node'
import { afterAll, expect, onTestFinished, test } from 'vitest'

const COMMAND = [
  '--conditions=@holdfast/source',
  fileURLToPath(new URL('../../src/main.ts', import.meta.url)),
  'agent',
]
const token = 'the-token-of-the-billing-team'
const folder = await mkdtemp(join(tmpdir(), 'holdfast-agent-'))
const accessFile = join(folder, 'access.json')
await writeFile(
  accessFile,
  JSON.stringify({ users: [{ name: 'billing', tokens: [token], lock: ['billing'] }] }),
)
// With the default timing, a starved node ends its sessions, and a stopping agent then has no holder to wait for.
const options = { name: 'n1', listen: { port: 0 }, quickStart: true, timing: 'wan', accessFile }
const node = await createNode(options)
const operator = await node.connect({ name: 'operator' })
afterAll(async () => {
  await operator.close()
  await node.close()
  await rm(folder, { recursive: true })
})

let sockets = 0

function run(...flags) {
  const child = spawn(process.execPath, [...COMMAND, '--address', node.address, ...flags])
  onTestFinished(() => void child.kill('SIGKILL'))
  return child
}

async function listening(flags = [], path = join(folder, `${++sockets}.sock`)) {
  const child = run('--socket', path, ...flags)
  expect(String(await once(child.stdout, 'data'))).toBe(`The agent listens on ${path}\n`)
  return { child, path }
}

/** These programs do not ping, so they ask for the time in which they may block. */
async function talk(input, output, hello = {}) {
  const lines = on(createInterface({ input }), 'line', { close: ['close'] })
  const say = (line) => output.write(`${JSON.stringify(line)}\n`)
  const next = async () => {
    const line = JSON.parse((await lines.next()).value?.[0] ?? '{}')
    return line.kind === 'pong' ? await next() : line
  }
  const call = (kind, fields) => {
    say({ kind, call: 1, ...fields })
    return next()
  }
  say({ kind: 'hello', version: 1, mayBlockMs: Number.MAX_SAFE_INTEGER, ...hello })
  return { say, next, call, answer: await next() }
}

async function program(path, hello = {}) {
  const socket = connect({ path, allowHalfOpen: true }).on('error', () => undefined)
  onTestFinished(() => void socket.destroy())
  return { socket, ...(await talk(socket, socket, hello)) }
}

async function locksOf(name) {
  const filter = { resource: { space: 'default', name } }
  return await Array.fromAsync(operator.locks({ filter }))
}

test('the whole call works, and operators see the program', { tags: 'slow' }, async () => {
  const { path } = await listening()
  const [one, other] = [await program(path, { name: 'py', pid: 77 }), await program(path)]
  const flags = { name: 'tree', mode: 'PW', useValue: true, notify: true, label: 'why' }
  expect(await one.call('request', { lock: 1, ...flags })).toMatchObject({
    token: expect.stringMatching(/^\d+$/),
    value: '',
    valid: true,
  })
  expect(await locksOf('tree')).toMatchObject([{ program: { name: 'py', pid: 77 }, label: 'why' }])
  const part = { nameHex: '00', parent: 1, start: '5', end: '18446744073709551615' }
  expect(await one.call('request', { lock: 2, ...part })).toMatchObject({
    mode: 'EX',
    end: part.end,
  })
  expect(await one.call('unlock', { lock: 1 })).toMatchObject({
    outcome: 'refused',
    code: 'children',
  })
  expect(await other.call('request', { lock: 1, name: 'tree', noQueue: true })).toMatchObject({
    outcome: 'denied',
  })
  other.say({ kind: 'request', call: 9, lock: 1, name: 'tree', mode: 'PR', useValue: true })
  expect(await one.next()).toEqual({ kind: 'blocking', lock: 1, mode: 'PR' })
  await one.call('convert', { lock: 1, mode: 'NL', useValue: true, value: 'c0ffee' })
  expect(await other.next()).toMatchObject({ call: 9, outcome: 'granted', value: 'c0ffee' })
  expect(await one.call('unlock', { lock: 1, subtree: 'with' })).toMatchObject({
    outcome: 'unlocked',
  })
  expect(await one.call('request', { lock: 2, name: 'heir', persistent: true })).toMatchObject({
    outcome: 'granted',
  })
  one.socket.destroy()
  await expect.poll(() => locksOf('heir')).toMatchObject([{ orphan: true }])
  expect(await other.call('adopt', { lock: 2, name: 'heir' })).toMatchObject({ outcome: 'granted' })
  await other.call('unlock', { lock: 2, orphan: true })
  expect(await other.call('purge', { space: 'default' })).toMatchObject({
    outcome: 'done',
    count: 1,
  })
})

test('each program has the rights of its own token', { tags: 'slow' }, async () => {
  const { path } = await listening(['--require-token', '--socket-mode', '666'])
  expect((await stat(path)).mode & 0o777).toBe(0o666)
  const refused = { kind: 'closed', reason: 'refused', detail: expect.stringContaining('token') }
  for (const hello of [{}, { token: '' }, { token: 'not-the-token-of-anybody' }])
    expect((await program(path, hello)).answer).toEqual(refused)
  const { call } = await program(path, { token })
  expect(await call('request', { lock: 1, name: 'a' })).toMatchObject({ code: 'forbidden' })
  expect(await call('purge', {})).toMatchObject({ code: 'forbidden' })
  expect(await call('request', { lock: 1, name: 'a', space: 'billing' })).toMatchObject({
    outcome: 'granted',
  })
})

test('wrong, huge and endless lines, and a program that reads nothing, cost nobody a lock', async () => {
  const { path } = await listening()
  const [holder, careless] = [await program(path), await program(path)]
  await holder.call('request', { lock: 1, name: 'safe' })
  await careless.call('request', { lock: 1, name: 'own' })
  const deaf = connect(path).on('error', () => undefined)
  onTestFinished(() => void deaf.destroy())
  deaf.write(`{"kind":"hello","version":1}\n${'x\n'.repeat(5_000_000)}`)
  await new Promise((resolve) => careless.socket.write(Buffer.alloc(100_000_000, 'x'), resolve))
  expect(await careless.next()).toEqual({
    kind: 'refused',
    reason: 'a line has at most 16384 bytes',
  })
  careless.socket.write('\n{"kind":\n')
  expect(await careless.next()).toEqual({
    kind: 'refused',
    reason: 'a line must be one JSON object',
  })
  for (const wrong of [
    { label: '\ud800' },
    { priority: 256 },
    { start: '2', end: '1' },
    { owner: '' },
  ])
    expect(await careless.call('request', { lock: 2, name: 'b', ...wrong })).toMatchObject({
      outcome: 'refused',
    })
  // The agent has stopped reading from the program that reads nothing.
  expect(deaf.writableLength).toBeGreaterThan(0)
  for (const { call } of [holder, careless])
    expect(await call('unlock', { lock: 1 })).toMatchObject({ outcome: 'unlocked' })
})

test('on standard input, the last lines of a program count, and its end frees its locks', async () => {
  const child = run()
  const { call, say } = await talk(child.stdout, child.stdin)
  const keeper = await operator.lockspace('default').acquire('piped', { mode: 'NL' })
  for (const lock of [1, 2]) await call('request', { lock, name: lock === 1 ? 'piped' : 'left' })
  for (const name of 'INT TERM HUP QUIT ABRT USR1 USR2 ALRM TSTP XCPU'.split(' ')) {
    child.kill(`SIG${name}`)
    expect(await call('holders', { name: 'none' })).toMatchObject({ outcome: 'done' })
  }
  child.stdout.destroy()
  say({ kind: 'unlock', call: 2, lock: 1, value: '2a' })
  child.stdin.end()
  const complaints = child.stderr.toArray()
  expect(await once(child, 'exit')).toEqual([0, null])
  expect(String(await complaints)).not.toMatch(/Overflow|Debugger/)
  await using lock = await operator.lockspace('default').acquire('piped', { useValue: true })
  expect(lock.value).toMatchObject({ valid: true, bytes: Uint8Array.of(42) })
  await expect.poll(() => locksOf('left')).toEqual([])
  keeper.release()
})

test('after --grace a stopped agent tells its programs, and a new one takes the socket of a killed one', async () => {
  const first = await listening()
  expect((await stat(first.path)).mode & 0o777).toBe(0o600)
  const second = run('--socket', first.path)
  const [[complaint], [code]] = await Promise.all([
    once(second.stderr, 'data'),
    once(second, 'exit'),
  ])
  expect([code, String(complaint)]).toEqual([
    69,
    expect.stringContaining('another process listens'),
  ])
  first.child.kill('SIGKILL')
  await once(first.child, 'exit')
  const { child, path } = await listening(['--grace', '50ms'], first.path)
  const { call, next, socket } = await program(path)
  await call('request', { lock: 1, name: 'to the end' })
  const exit = once(child, 'exit')
  child.kill('SIGTERM')
  expect(await next()).toMatchObject({ kind: 'closed', reason: 'agent-stopped' })
  socket.destroy()
  expect(await exit).toEqual([0, null])
  await expect(stat(path)).rejects.toThrow('ENOENT')
})

/** A stopped agent, which has said that it waits for its one holder. */
async function stopping(...signals) {
  const { child, path } = await listening()
  const [holder, exit] = [await program(path, { name: 'py', pid: 77 }), once(child, 'exit')]
  const name = `stop-${sockets}`
  await holder.call('request', { lock: 1, name })
  for (const signal of signals) child.kill(signal)
  expect(String(await once(child.stderr, 'data'))).toContain(`"py" (pid 77) holds default/${name}`)
  return { child, path, holder, exit, name }
}

test.for([
  ['SIGTERM', 'SIGINT'],
  ['SIGINT', 'SIGINT'],
])('after %s and %s, the agent serves until no program holds a lock', async (signals) => {
  const { child, path, holder, exit } = await stopping(...signals)
  child.kill('SIGTERM')
  const [late, idle] = [await program(path), await program(path)]
  expect(await late.call('request', { lock: 1, name: 'late' })).toMatchObject({
    outcome: 'granted',
  })
  for (const { call } of [holder, late])
    expect(await call('unlock', { lock: 1 })).toMatchObject({ outcome: 'unlocked' })
  expect(await idle.next()).toMatchObject({ kind: 'closed', reason: 'agent-stopped' })
  expect(await exit).toEqual([0, null])
})

test('a later Ctrl-C ends a stopped agent, and frees no lock early', async () => {
  const { child, exit, name } = await stopping('SIGINT')
  await delay(100) // The report has come 1 s after the first signal.
  child.kill('SIGINT')
  expect(await exit).toEqual([130, null])
  expect(await locksOf(name)).toHaveLength(1)
})

test('--may-block-max limits how long a hung program keeps its lock', async () => {
  const { call, next } = await program((await listening(['--may-block-max', '0'])).path)
  await call('request', { lock: 1, name: 'hung' })
  expect(await next()).toMatchObject({ kind: 'closed', reason: 'stalled' })
})

test.for([
  [['--socket', accessFile], 'is no socket'],
  [['--socket', join(folder, 'x'.repeat(100))], 'at most 103 bytes'],
  [['--socket', join(folder, 's'), '--socket-mode', 'rw'], 'three octal digits'],
])('the flags %j are refused', async ([flags, words]) => {
  const { status, stderr } = spawnSync(process.execPath, [...COMMAND, ...flags], {
    encoding: 'utf8',
  })
  expect([status, stderr.replace(/\s+/g, ' ')]).toEqual([64, expect.stringContaining(words)])
  expect(await readFile(accessFile, 'utf8')).toContain('billing')
})
