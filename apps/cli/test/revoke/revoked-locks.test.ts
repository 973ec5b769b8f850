// @module-tag extended
/** An operator takes locks that outlive their connection: persistent locks, orphans, and locks whose session moves. */
import { type Cluster, connect } from '@holdfast/client'
import { createNode } from '@holdfast/node'
import { afterAll, expect, test } from 'vitest'
import { watch } from '../../src/commands/inspect/watch.ts'
import { why } from '../../src/commands/inspect/why.ts'
import { endSession } from '../../src/commands/revoke/end-session.ts'
import { release } from '../../src/commands/revoke/release.ts'
import { ENDLESS } from '../../src/io/screen.ts'
import type { Terminal } from '../../src/io/terminal.ts'
import { Tunnel } from '../support/tunnel.ts'

const token = 'a-token-for-clients'
const node = await createNode({
  name: 'n1',
  listen: { port: 0 },
  quickStart: true,
  clientToken: token,
})
const operator = await connect(node.address ?? '', { token, name: 'alice' })
const rival = operator.lockspace('default')
afterAll(async () => {
  await operator.close()
  await node.close()
})

/** A program behind a tunnel. Its node keeps its locks for some seconds after the connection has ended. */
async function program(name: string) {
  const tunnel = await Tunnel.open(node.address ?? '')
  const cluster = await connect(tunnel.address, { token, name })
  const end = (): Promise<void> => cluster.close().then(() => tunnel.close())
  return { tunnel, cluster, space: cluster.lockspace('default'), [Symbol.asyncDispose]: end }
}

async function said(command: (terminal: Terminal) => Promise<number>): Promise<string> {
  const lines: string[] = []
  const note = (line: string): void => void lines.push(line)
  const code = await command({ tell: note, print: note, screen: ENDLESS } as unknown as Terminal)
  return [...lines, `exit ${code}`].join('\n')
}

const force = (names: readonly string[], cluster = operator): Promise<string> =>
  said((terminal) =>
    release(cluster, { names, space: 'default', force: true, yes: true }, terminal),
  )
const end = (session: string, cluster = operator): Promise<string> =>
  said((terminal) => endSession(cluster, { session, yes: true }, terminal))

/** The operator's cluster, where something happens just before the first revocation. */
function racing(happen: () => Promise<unknown>): Cluster {
  let happened: Promise<unknown> | undefined
  return {
    status: () => operator.status(),
    locks: operator.locks.bind(operator),
    sessions: () => operator.sessions(),
    async revoke(target: string) {
      happened ??= happen()
      await happened
      await operator.revoke(target)
    },
  } as Cluster
}

test('end-session names the orphans that stay, and release frees one as a lost lock', async () => {
  await using writer = await program('writer')
  const { handle } = await writer.space.acquire('left', { persistent: true, useValue: true })
  const orphans = /orphans: default\/left. To free one: holdfast release left --force\nexit 0$/
  expect(await end(handle.session)).toMatch(orphans)
  expect(await end(handle.session)).toMatch(orphans)
  const next = rival.acquire('left', { useValue: true })
  expect(await force(['left'])).toMatch(/an orphan that writer .*exit 0$/s)
  expect((await next).value?.valid).toBe(false)
})

test('release frees an orphan below others, with those below it and no more', async () => {
  await using store = await program('store')
  const disk = await store.space.acquire('disk')
  const file = await store.space.acquire('file', { parent: disk })
  await store.space.acquire('page', { parent: file, persistent: true })
  await store.space.acquire('log', { parent: disk, persistent: true })
  const { session } = disk.handle
  await end(session)
  expect(await force(['disk', 'file'])).toMatch(/exit 0$/)
  const left: string[] = []
  for await (const { resource } of operator.locks({ filter: { session } })) left.push(resource.name)
  expect(left.sort()).toEqual(['disk', 'log'])
})

test('the commands explain the locks of a dead program, and wait for them', async () => {
  await using dead = await program('dead')
  const { handle } = await dead.space.acquire('plain')
  await dead.space.acquire('lasting', { persistent: true })
  dead.tunnel.close()
  await expect
    .poll(() => said((terminal) => why(operator, { names: ['plain'], space: 'default' }, terminal)))
    .toMatch(/no connection any more.\nThe lock is free within some seconds/)
  for (const words of await Promise.all([
    force(['plain']),
    force(['lasting']),
    end(handle.session),
  ])) {
    expect(words).toMatch(/no connection any more.* This command waits.\ndone: .*\nexit 0$/)
  }
  for (const name of ['plain', 'lasting']) expect(await rival.tryAcquire(name)).toBeDefined()
})

/** Takes a lock whose session moves just before the operator revokes it. */
async function moving(
  { space, tunnel }: Awaited<ReturnType<typeof program>>,
  name: string,
  mode: 'PR' | 'EX',
) {
  const lock = await space.acquire(name, { mode })
  const { session } = lock.handle
  const cluster = racing(async () => {
    tunnel.cut()
    await expect.poll(() => lock.handle.session).not.toBe(session)
  })
  return { lock, session, cluster }
}

test.each(['EX', 'PR'] as const)('release follows a lock in %s over a move', async (mode) => {
  await using mover = await program(`mover in ${mode}`)
  const { lock, cluster } = await moving(mover, mode, mode)
  expect(await force([mode], cluster)).toMatch(/exit 0$/)
  expect(lock.signal.reason).toMatchObject({ reason: 'revoked' })
})

test('end-session follows a session that moves', async () => {
  await using mover = await program('mover')
  const { lock, session, cluster } = await moving(mover, 'moved', 'EX')
  expect(await end(session, cluster)).toMatch(/its locks are free\nexit 0$/)
  expect(lock.signal.reason).toMatchObject({ reason: 'revoked' })
})

test('release spares the next holder, also with the same program and lock number', async () => {
  await using one = await program('twin')
  await using other = await program('twin')
  const first = await one.space.acquire('passed')
  const next = other.space.acquire('passed')
  expect(
    await force(
      ['passed'],
      racing(() => first.unlock()),
    ),
  ).toMatch(/exit 0$/)
  expect((await next).held).toBe(true)
})

test('watch refuses a pause that would keep the nodes busy', async () => {
  const watching = said((terminal) => watch(operator, { interval: '0', once: true }, terminal))
  await expect(watching).rejects.toMatchObject({ exitCode: 64 })
})

test('release names the orphans that an adoption has parted from their parent', async () => {
  await using store = await program('parted')
  const parent = await store.space.acquire('-shelf')
  await store.space.acquire('book', { parent, persistent: true })
  await end(parent.handle.session)
  await (await rival.acquireOrphan('-shelf')).handle.unlock({ orphan: true })
  expect(await force(['-shelf'])).toContain(
    'orphans: default/-shelf > book. To free one: holdfast release --force --space default -- -shelf book\nexit 0',
  )
})

test('end-session spares another program that has got the number of the session since the question', async () => {
  await using heir = await program('after a restart')
  const lock = await heir.space.acquire('spared')
  let lists = 0
  async function* sessions() {
    lists += 1
    for await (const one of operator.sessions()) {
      yield lists === 1 ? { ...one, program: { name: 'before a restart' } } : one
    }
  }
  const cluster = { ...racing(() => Promise.resolve()), sessions } as Cluster
  await expect(end(lock.handle.session, cluster)).rejects.toThrow('belongs to another program now')
  expect(lock.held).toBe(true)
})

test('a reason that is too long is a wrong call', async () => {
  const flags = { names: ['any'], space: 'default', reason: 'x'.repeat(1_001) }
  await expect(said((terminal) => release(operator, flags, terminal))).rejects.toThrow('--reason')
})
