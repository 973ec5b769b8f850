/** Lets a release write the fixtures that `stored.test.ts` opens. */
import assert from 'node:assert/strict'
import * as fs from 'node:fs'
import { join } from 'node:path'
import { Scope } from './scope.ts'
import { STORES } from './stores.ts'

const USERS = { billing: ['--lock', 'billing-*'], dashboard: ['--read', '*'], ops: ['--admin'] }
/** Beside `stopped` and `killed`. After `declared`, an operator has declared the killed nodes dead. */
const MORE_ENDS = {
  voters: ['grace-killed'],
  single: ['grace-killed'],
  sqlite: ['declared', 'grace-killed'],
  postgres: ['declared'],
  etcd: ['declared'],
  kubernetes: ['declared', 'one-secret-killed'],
}

async function outputOf({ ended }): Promise<string> {
  const { code, stdout, stderr } = await ended
  assert.equal(code, 0, stderr)
  return stdout.trim()
}

/** Runs a program, and then ends all nodes at once. */
async function writeCluster(checkout: string, folder: string, place): Promise<void> {
  await using scope = new Scope({ checkout })
  const isDeclared = folder.endsWith('declared')
  // A node that ignores the declaration in the journal waits for longer than any test.
  const flags = isDeclared ? ['--outage-ms=3600000'] : []
  // This is no default, so only the stored data can tell it to a later node.
  const nodes = await scope.startNodes(place.nodes, '--session-timeout-ms=9000', ...flags)
  const file = join(import.meta.dirname, 'leave-locks.ts')
  // A cluster that began before 0.5.0 may still have a grace period, which only this order can set today.
  const order = folder.includes('-grace-')
    ? 'timing default graceMs=2000 sessionTimeoutMs=9000'
    : ''
  const program = scope.start(file, [checkout, nodes[0].address, order])
  await program.said('\n')
  for (const { child } of nodes) child.kill(folder.endsWith('stopped') ? 'SIGTERM' : 'SIGKILL')
  await Promise.all(nodes.map(({ ended }) => ended))
  program.child.kill('SIGKILL')
  if (isDeclared) await outputOf(scope.holdfast('declare-dead', '--yes', `--store=${place.url}`))
  fs.mkdirSync(folder, { recursive: true })
  fs.writeFileSync(join(folder, 'left'), program.stdout())
  await place.dump(join(folder, 'data'))
}

async function writeAccessFile(scope: Scope, folder: string): Promise<void> {
  const [file, tokens] = [join(scope.newFolder(), 'access.json'), {}]
  fs.writeFileSync(file, '// Our teams\n{ "users": [], }\n', { mode: 0o600 })
  for (const [user, rights] of Object.entries(USERS))
    tokens[user] = await outputOf(
      scope.holdfast('add-user', user, '--access-file', file, ...rights),
    )
  fs.cpSync(file, join(folder, 'data'))
  fs.writeFileSync(join(folder, 'tokens'), JSON.stringify(tokens, null, 1))
}

async function writeMember(scope: Scope, folder: string): Promise<void> {
  const [TMPDIR, database] = [scope.newFolder(), join(scope.newFolder(), 'db')]
  const program = join(import.meta.dirname, 'member.ts')
  const { said, child, ended } = scope.start(program, [scope.checkout, database], { TMPDIR })
  await said('\n')
  child.kill('SIGKILL')
  await ended
  // The other files name processes of this machine.
  const [file] = fs.globSync('*/*/membership.*', { cwd: TMPDIR })
  fs.cpSync(join(TMPDIR, file), join(folder, `${file.replace(/^.*?\//, '')}.data`))
}

/** Needs the programs of all stores. */
export async function writeFixtures(checkout: string, folder: string): Promise<void> {
  await using scope = new Scope({ checkout })
  fs.rmSync(folder, { recursive: true, force: true })
  for (const { kind, start } of STORES) {
    const ends = ['stopped', 'killed', ...MORE_ENDS[kind]]
    const newPlace = await start(scope)
    const write = async (name: string) =>
      writeCluster(checkout, join(folder, name), await newPlace(name))
    console.log(`Writing the fixtures of ${kind}`)
    // Each case must end its own processes before a failure ends this one.
    const results = await Promise.allSettled(ends.map((end) => write(`${kind}-${end}`)))
    for (const { reason } of results) assert.ifError(reason)
  }
  await writeAccessFile(scope, join(folder, 'access-file'))
  await writeMember(scope, join(folder, 'member-killed'))
}
