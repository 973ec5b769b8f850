/** Revokes the locks of programs that hang: a whole session, or one lock. */

import { setTimeout as delay } from 'node:timers/promises'
import type { Cluster, LockQueryFilter, LockReport, SessionReport } from '@holdfast/client'
import { confirm } from '../confirm.ts'
import { EXIT, usageError } from '../exit-code.ts'
import { writeResource } from '../lock-words.ts'
import type { Terminal } from '../terminal.ts'
import { findLocks, locksOn, type NamedLock } from './find-locks.ts'
import { readLocksFlags } from './locks-flags.ts'
import { idOf } from './locks-table.ts'
import { whoHas, whose } from './show.ts'
import { assertActing } from './trouble.ts'

interface RevokeFlags {
  readonly why?: string
  readonly yes?: boolean
}

export interface EndSessionFlags extends RevokeFlags {}

export interface ReleaseFlags extends RevokeFlags {
  readonly force?: boolean
}

/** How long a program that does not answer may trust its locks, in ms. */
const PATIENCE_MS = 30_000
/** How many locks are named before the operator is asked. */
const NAMED_MAX = 10

/** Revokes a session. Resolves with the exit code when its locks are free. */
export async function endSession(
  cluster: Cluster,
  { session, why, yes }: EndSessionFlags & { readonly session: string },
  terminal: Terminal,
): Promise<number> {
  const { filter } = readLocksFlags({ session })
  await assertActing(cluster)
  const all: SessionReport[] = []
  for await (const one of cluster.sessions()) all.push(one)
  const found = all.find((one) => sessionId(one) === session)
  if (found === undefined) throw usageError(`there is no session ${session}; see holdfast sessions`)
  const locks = (await findLocks(cluster, filter)).filter(({ granted }) => granted !== undefined)
  const loses = locks.length === 0 ? 'which holds no lock' : `which loses ${namesOf(locks)}`
  const others = all.filter((one) => isBusySibling(one, found))
  const question = `This ends session ${session} of ${whose(found)}, ${loses}.`
  await ask([question, ...others.map(siblingWords)].join('\n'), yes, terminal)
  await cluster.revoke(session, why)
  const sessions = others.map(sessionId)
  const rest =
    sessions.length === 0
      ? 'and its locks are free'
      : `but the program keeps the locks and requests of ${sessions.join(', ')}`
  const done = `session ${session} has ended, ${rest}`
  return await untilFree(cluster, { filter, taken: locks, terminal, done, fields: { sessions } })
}

function sessionId({ node, session }: SessionReport): string {
  return `${node}/${session}`
}

/** True for another session of the same program that holds or wants locks. */
function isBusySibling(other: SessionReport, ended: SessionReport): boolean {
  if (other === ended || other.held + other.waiting === 0) return false
  const { name, host, pid } = ended.program
  const { program } = other
  return pid !== undefined && program.pid === pid && program.host === host && program.name === name
}

function siblingWords(sibling: SessionReport): string {
  const id = sessionId(sibling)
  const use = `locks held: ${sibling.held}, waited for: ${sibling.waiting}`
  return `The program also has session ${id} (${use}). To end that one: holdfast end-session ${id}`
}

/** Revokes one lock from all programs that have it. Resolves with the exit code when the lock is free. */
export async function release(
  cluster: Cluster,
  { why, yes, force, ...named }: ReleaseFlags & NamedLock,
  terminal: Terminal,
): Promise<number> {
  const all = await locksOn(cluster, named, terminal)
  const holders = all.filter(({ granted }) => granted !== undefined)
  if (holders.length === 0) {
    terminal.tell(`no program holds ${named.space}/${named.names.join(' > ')}`, { event: 'free' })
    return EXIT.ok
  }
  const who = holders.map((lock) => `  ${whoHas(lock)}`).join('\n')
  if (force !== true) {
    const sentence = `the lock is held, and its program may still use it: add --force to take it from\n${who}`
    throw usageError(sentence)
  }
  await ask(`This takes ${namesOf(holders.slice(0, 1))} from\n${who}`, yes, terminal)
  for (const lock of holders) {
    if (lock.orphan === true) await freeOrphan(cluster, lock)
    else await cluster.revoke(idOf(lock), why)
  }
  const { filter } = readLocksFlags({ resource: named.names, space: named.space })
  const done = `the holders have lost ${namesOf(holders.slice(0, 1))}`
  return await untilFree(cluster, { filter, taken: holders, terminal, done })
}

async function ask(sentence: string, yes: boolean | undefined, terminal: Terminal): Promise<void> {
  terminal.tell(sentence, { event: 'asked' })
  if (yes !== true) await confirm()
}

/** An orphan has no program that could be notified. A session that adopts it may unlock it. */
async function freeOrphan(cluster: Cluster, { resource, granted }: LockReport): Promise<void> {
  if (resource.path !== undefined) {
    throw usageError('an orphan below other locks is freed by `holdfast shell`: adopt, unlock')
  }
  const { space, name } = resource
  const bytes = (text: string): Uint8Array => Buffer.from(text, 'latin1')
  const orphans = cluster.lockspace(bytes(space))
  const lock = await orphans.acquireOrphan(bytes(name), { mode: granted ?? 'EX' })
  await lock.unlock()
}

interface Taken {
  readonly filter: LockQueryFilter
  readonly taken: readonly LockReport[]
  readonly terminal: Terminal
  /** What the operator reads when the locks are free, and the fields of that message in JSON. */
  readonly done: string
  readonly fields?: Readonly<Record<string, unknown>>
}

async function untilFree(
  cluster: Cluster,
  { filter, taken, terminal, done, fields }: Taken,
): Promise<number> {
  const ids = new Set(taken.map(idOf))
  const since = performance.now()
  for (
    let pauseMs = 20;
    performance.now() - since < PATIENCE_MS;
    pauseMs = Math.min(500, pauseMs * 2)
  ) {
    const locks = await findLocks(cluster, filter)
    const left = locks.filter((lock) => lock.granted !== undefined && ids.has(idOf(lock)))
    if (left.length === 0) {
      terminal.tell(`done: ${done}`, { event: 'free', ...fields })
      return EXIT.ok
    }
    await delay(pauseMs)
  }
  terminal.tell('the program does not give up the lock: end its session', { event: 'held' })
  return EXIT.busy
}

function namesOf(locks: readonly LockReport[]): string {
  const names = locks.slice(0, NAMED_MAX).map(({ resource }) => writeResource(resource))
  const more = locks.length - names.length
  return more > 0 ? `${names.join(', ')} and ${more} more` : names.join(', ')
}
