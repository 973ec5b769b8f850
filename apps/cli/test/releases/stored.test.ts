// @module-tag slow
/**
 * Today's nodes open what each release has stored. `apps/node/test/compatibility` has more data folders.
 *
 * To add a release, let it write its fixtures. The namespace keeps the name of the machine out of them:
 *
 *     WRITE_FIXTURES=COMMIT unshare --uts sh -c 'hostname host && vitest run releases/stored'
 */
import * as fs from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { connect, ForbiddenError } from '@holdfast/client'
import { findProgram } from '@holdfast/servers'
import getPort from 'get-port'
import { afterAll, test, vi } from 'vitest'
import { checkOut, LAST_RELEASE, REPOSITORY } from './checkout.ts'
import { readLeft } from './left.ts'
import { inTurn, Scope } from './scope.ts'
import { recordIn, STORES } from './stores.ts'
import { writeFixtures } from './write-fixtures.ts'

// Each case spends most of its time waiting for the leases of the old nodes. More at once would starve each other.
vi.setConfig({ maxConcurrency: 10 })

const FIXTURES = join(import.meta.dirname, 'fixtures')
const FIND_LOCKS = fileURLToPath(new URL('./find-locks.ts', import.meta.url))
const writer = process.env['WRITE_FIXTURES']
if (writer) {
  const checkout = checkOut(writer)
  await writeFixtures(checkout, join(FIXTURES, writer))
  fs.rmSync(checkout, { recursive: true })
}

const servers = new Scope()
afterAll(() => servers.disposeAsync())

const readJson = (...path: string[]) => JSON.parse(fs.readFileSync(join(...path), 'utf8'))

function fixturesOf(kind: string): string[] {
  const names = fs.globSync(`*/${kind}-*`, { cwd: FIXTURES })
  if (names.length === 0) throw new Error(`no release has a fixture of the kind ${kind}`)
  return names
}

test.concurrent.for(fixturesOf('member'))(
  '%s: a former member waits when the record is gone',
  async (name, { expect }) => {
    await using scope = new Scope()
    const [folder, TMPDIR] = [join(FIXTURES, name), scope.newFolder()]
    const own = join(TMPDIR, `holdfast-${process.geteuid()}`)
    fs.mkdirSync(own, { mode: 0o700 })
    const [file] = fs.globSync('*/*', { cwd: folder })
    fs.cpSync(join(folder, file), join(own, file.replace(/\.data$/, '')))
    const args = [REPOSITORY, join(scope.newFolder(), 'db')]
    const { said, stdout } = scope.start(join(import.meta.dirname, 'member.ts'), args, { TMPDIR })
    await said('\n')
    expect(Number(stdout())).toBeGreaterThan(readJson(folder, file).waitMs)
  },
)

for (const { kind, programs, start } of STORES) {
  const needs = programs.length > 0 ? ` (needs ${programs.join(', ')})` : ''
  let starting: Promise<unknown> | undefined
  const findAll = async (name: string, { expect }) => {
    starting ??= Promise.resolve(start(servers))
    const place = await (await starting)(name.replace('/', '-'))
    const folder = join(FIXTURES, name)
    await place.load(join(folder, 'data'))
    const { at, hasKeys } = readLeft(folder)
    await using scope = new Scope({ at })
    // A second node shows that the stored keys are accepted. One case of each store suffices for that.
    const isAlone = place.url !== undefined && !(hasKeys && name.endsWith(`${kind}-killed`))
    const nodes = await scope.startNodes(isAlone ? place.nodes.slice(0, 1) : place.nodes)
    const found = await inTurn(() => scope.start(FIND_LOCKS, [folder, nodes.at(-1).address]).ended)
    expect(found.code, found.stderr).toBe(0)
    expect(JSON.parse(found.stdout), found.stdout).toEqual([])
    if (kind === 'single')
      expect(nodes[0].stdout()).toContain('waits for 1 programs of its last start')
    if (place.url) expect(await recordIn(place.url)).not.toHaveProperty('secret')
  }
  const cases = test.runIf(programs.every(findProgram)).concurrent
  const title = `%s: all that it has stored is there${needs}`
  // All stores keep the same record, so SQLite stands for the servers in the earlier releases.
  const isInCi = (name: string): boolean => programs.length === 0 || name.startsWith(LAST_RELEASE)
  const { ci = [], others = [] } = Object.groupBy(fixturesOf(kind), (name) =>
    isInCi(name) ? 'ci' : 'others',
  )
  cases.for(ci)(title, findAll)
  cases.for(others)(title, { tags: 'extended' }, findAll)
}

test.concurrent.for(fixturesOf('access'))(
  '%s: each user has its rights, in a file with comments and a trailing comma',
  async (name, { expect }) => {
    await using scope = new Scope()
    const [folder, own] = [join(FIXTURES, name), scope.newFolder()]
    fs.writeFileSync(`${own}/access.json`, fs.readFileSync(`${folder}/data`), { mode: 0o600 })
    const flags = ['--name=n1', `--data-dir=${own}/data`, `--access-file=${own}/access.json`]
    const [{ address }] = await scope.startNodes([{ port: await getPort(), flags }])
    const mayLock = {}
    for (const [user, token] of Object.entries(readJson(folder, 'tokens'))) {
      await using cluster = await connect(address, { token, patienceMs: 300_000 })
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
  },
)
