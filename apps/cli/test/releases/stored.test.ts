// @module-tag slow
/**
 * Today's node opens what each release has stored. `apps/node/test/compatibility` has the voters' data folders.
 *
 * To add a release, let it write its fixtures. The namespace keeps the name of the machine out of them:
 *
 *     WRITE_FIXTURES=COMMIT unshare --uts sh -c 'hostname host && vitest run releases/stored'
 */
import { spawn } from 'node:child_process'
import { hash } from 'node:crypto'
import * as fs from 'node:fs'
import { join } from 'node:path'
import { connect, counter, ForbiddenError, OrphanNotFoundError, redeem } from '@holdfast/client'
import { storeAt } from '@holdfast/node/internal/daemon'
import getPort from 'get-port'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { find, newFolder } from '../stores/servers.ts'
import { SOURCE, watch } from '../support/running.ts'
import { checkOut, REPOSITORY } from './checkout.ts'
import { recordIn, STORES } from './stores.ts'

const FIXTURES = join(import.meta.dirname, 'fixtures')
const ENDS = { stopped: 'SIGTERM', killed: 'SIGKILL' }
const token = 'a-token-for-the-clients'
const writer = process.env['WRITE_FIXTURES']
const released = writer && checkOut(writer)
afterAll(() => released && fs.rmSync(released, { recursive: true }))

const readJson = (...path: string[]) => JSON.parse(fs.readFileSync(join(...path), 'utf8'))

function start(args: readonly string[], variables = {}) {
  const env = { ...process.env, HOLDFAST_CLIENT_TOKEN: token, TMPDIR: newFolder(), ...variables }
  const running = watch(spawn(process.execPath, [SOURCE, ...args], { env }))
  onTestFinished(() => void running.child.kill('SIGKILL'))
  return running
}

/** `at`: the wall-clock time at the start, since tickets and markers expire. */
async function startNode(checkout: string, flags: readonly string[], at = Date.now()) {
  const [port, httpPort] = [await getPort(), await getPort()]
  const clock = `const { now } = Date; Date.now = () => now() - ${Date.now() - at}`
  const main = [`--import=data:text/javascript,${clock}`, join(checkout, 'apps/cli/src/main.ts')]
  const ports = [`--port=${port}`, `--http-port=${httpPort}`]
  const node = start([...main, 'node', ...ports, ...flags])
  await node.said('has recovered').catch(async () => expect.fail((await node.ended).stdout))
  return { ...node, address: `ws://127.0.0.1:${port}` }
}

/** Lets the release run a program, and then ends its node. Resolves with the directory of the fixture. */
async function write(name: string, end: string, flags: readonly string[]): Promise<string> {
  const folder = join(FIXTURES, writer, `${name}-${end}`)
  fs.rmSync(folder, { recursive: true, force: true })
  fs.mkdirSync(folder, { recursive: true })
  const node = await startNode(released, flags)
  const program = start([
    join(import.meta.dirname, 'leave-locks.ts'),
    released,
    node.address,
    token,
  ])
  await program.said('\n')
  node.child.kill(ENDS[end])
  await node.ended
  program.child.kill('SIGKILL')
  const left = { ...JSON.parse(program.stdout()), at: Date.now() }
  fs.writeFileSync(join(folder, 'left'), JSON.stringify(left, null, 1))
  return folder
}

/** Runs `check` for each fixture of that kind, all at once, since each waits for the leases of the old node. */
async function forEach(kind: string, check): Promise<void> {
  const names = fs.globSync(`${writer ?? '*'}/${kind}-*`, { cwd: FIXTURES })
  if (!writer) expect(names).not.toEqual([])
  const checkOne = (name: string) =>
    check(join(FIXTURES, name), ...name.split(/\/\w+-/)).catch((cause) => {
      throw new Error(`${name}: ${cause.message}`, { cause })
    })
  await Promise.all(names.map(checkOne))
}

/** At another address or on another server, the data would count as a restored backup, whose tickets are void. */
async function moveHere(url: string): Promise<void> {
  const [store, { signal }] = [await storeAt(url), new AbortController()]
  await store.check('holdfast', signal)
  const { stamp, text } = await store.read('holdfast', signal)
  const { id = '' } = (await store.timeline?.(signal)) ?? {}
  const adopted = text
    .replace(/(?<="timeline":")\w+/, hash('sha256', id).slice(0, 16))
    .replace(/(?<="place":)"[^"]*"/, JSON.stringify(store.place?.() ?? store.description))
  if (adopted !== text) await store.swap('holdfast', stamp, { stamp, text: adopted }, signal)
  await store.close()
}

async function expectTickets(space, { tickets }): Promise<void> {
  for (const [name, ticket] of Object.entries(tickets)) {
    expect(await space.tryAcquire(name), name).toBeUndefined()
    await (await redeem(space, ticket)).unlock()
    await expect(redeem(space, ticket)).rejects.toThrow(OrphanNotFoundError)
  }
}

const isMarked = async (space, { dueAt }): Promise<boolean> => {
  await using probe = await space.tryAcquire('nightly/ran', { range: { start: dueAt, end: dueAt } })
  return probe === undefined
}

for (const { kind, programs, start: startStore } of STORES) {
  const needs = programs.length > 0 ? ` (needs ${programs.join(', ')})` : ''
  test.runIf(programs.every(find))(`the record and the tickets in ${kind}${needs}`, async () => {
    const flagsOf = (url: string) => [`--store=${url}`, '--outage-ms=6000']
    if (released && fs.existsSync(join(released, `packages/store-${kind}`))) {
      const newPlace = await startStore()
      for (const end of Object.keys(ENDS)) {
        const { url, dump } = await newPlace(`${writer}-${end}`)
        await dump(join(await write(kind, end, flagsOf(url)), 'data'))
      }
    }
    const newPlace = await startStore()
    await forEach(kind, async (folder: string, release: string, end: string) => {
      const { url, load } = await newPlace(`${release}-${end}`)
      await load(join(folder, 'data'))
      await moveHere(url)
      const left = readJson(folder, 'left')
      const { address } = await startNode(REPOSITORY, flagsOf(url), left.at)
      await using cluster = await connect(address, { token })
      const space = cluster.lockspace('old')
      expect((await space.acquire('held')).token).toBeGreaterThan(BigInt(left.token))
      expect(await recordIn(url)).not.toHaveProperty('secret')
      // Before 1a3c78a2, tickets and markers were orphans, which no store had.
      if (['290adb28', '70b42f09'].includes(release)) return
      expect(await isMarked(space, left)).toBe(true)
      await expectTickets(space, left)
    })
  })
}

test('the saved sessions, orphans, values, tickets and markers of a single node', async () => {
  const flagsOf = (dataDir: string) => ['--name=n1', `--data-dir=${dataDir}`, '--restart-ms=8000']
  for (const end of released ? Object.keys(ENDS) : []) {
    const dataDir = join(newFolder(), 'data')
    const folder = await write('single', end, flagsOf(dataDir))
    const filter = (path: string) => !path.endsWith('.sock')
    fs.cpSync(dataDir, join(folder, 'data'), { recursive: true, filter })
  }
  await forEach('single', async (folder: string, release: string, end: string) => {
    const dataDir = join(newFolder(), 'data')
    fs.cpSync(join(folder, 'data'), dataDir, { recursive: true })
    const left = readJson(folder, 'left')
    const node = await startNode(REPOSITORY, flagsOf(dataDir), left.at)
    await using cluster = await connect(node.address, { token })
    const space = cluster.lockspace('old')
    expect((await space.acquire('held')).token).toBeGreaterThan(BigInt(left.token))
    expect(node.stdout()).toContain('waits for 1 programs of its last start')
    // A crash saves only the sessions.
    if (end === 'killed') return
    const orphan = await space.acquireOrphan('orphan', { useValue: true })
    const { value, last } = orphan.read(counter)
    expect(value ?? last).toBe(42n)
    await expectTickets(space, left)
    // 290adb28 saved no lock of a running program, which its marker was.
    expect(await isMarked(space, left)).toBe(release !== '290adb28')
  })
})

test('an access file, with comments and a trailing comma', async () => {
  const USERS = { billing: ['--lock', 'billing-*'], dashboard: ['--read', '*'], ops: ['--admin'] }
  if (released) {
    const folder = join(FIXTURES, writer, 'access-file')
    const [file, tokens] = [join(newFolder(), 'access.json'), {}]
    fs.writeFileSync(file, '// Our teams\n{ "users": [], }\n', { mode: 0o600 })
    for (const [user, rights] of Object.entries(USERS)) {
      const add = ['add-user', user, '--access-file', file, ...rights]
      const { code, stdout, stderr } = await start([`${released}/apps/cli/src/main.ts`, ...add])
        .ended
      expect(code, stderr).toBe(0)
      tokens[user] = stdout.trim()
    }
    fs.cpSync(file, join(folder, 'data'))
    fs.writeFileSync(join(folder, 'tokens'), JSON.stringify(tokens, null, 1))
  }
  await forEach('access', async (folder: string) => {
    const own = newFolder()
    fs.writeFileSync(`${own}/access.json`, fs.readFileSync(`${folder}/data`), { mode: 0o600 })
    const flags = ['--name=n1', `--data-dir=${own}/data`, `--access-file=${own}/access.json`]
    const { address } = await startNode(REPOSITORY, flags)
    const mayLock = {}
    for (const [user, token] of Object.entries(readJson(folder, 'tokens'))) {
      await using cluster = await connect(address, { token })
      const tryIn = (space: string) =>
        cluster
          .lockspace(space)
          .request('a', () => space)
          .catch((error) => (error instanceof ForbiddenError ? [] : Promise.reject(error)))
      mayLock[user] = [await tryIn('billing-eu'), await tryIn('payroll')].flat()
    }
    expect(mayLock).toEqual({
      billing: ['billing-eu'],
      dashboard: [],
      ops: ['billing-eu', 'payroll'],
    })
  })
})

test('the file of a former member, which makes it wait when the record is gone', async () => {
  const member = (checkout: string, TMPDIR: string) =>
    start([join(import.meta.dirname, 'member.ts'), checkout, join(newFolder(), 'db')], { TMPDIR })
  if (
    released &&
    fs.existsSync(`${released}/packages/membership/src/register/former-membership.ts`)
  ) {
    const directory = newFolder()
    const { said, child, ended } = member(released, directory)
    await said('\n')
    child.kill('SIGKILL')
    await ended
    // The other files name processes of this machine.
    const [file] = fs.globSync('*/*/membership.*', { cwd: directory })
    fs.cpSync(
      join(directory, file),
      join(FIXTURES, writer, 'member-killed', `${file.replace(/^.*?\//, '')}.data`),
    )
  }
  await forEach('member', async (folder: string) => {
    const directory = newFolder()
    const own = join(directory, `holdfast-${process.geteuid()}`)
    fs.mkdirSync(own, { mode: 0o700 })
    const [file] = fs.globSync('*/*', { cwd: folder })
    fs.cpSync(join(folder, file), join(own, file.replace(/\.data$/, '')))
    const { waitMs } = readJson(folder, file)
    const { said, stdout } = member(REPOSITORY, directory)
    await said('\n')
    expect(Number(stdout())).toBeGreaterThan(waitMs)
  })
})
