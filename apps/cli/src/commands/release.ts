/** Revokes the locks of programs that hang: a whole session, or one lock. */

import { setTimeout as delay } from 'node:timers/promises'
import {
  CallRefusedError,
  type Cluster,
  type LockQueryFilter,
  type LockReport,
  type SessionReport,
} from '@holdfast/client'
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
/** How long `release` waits for an answer, in ms. A program that sends no pings has lost its session by then, as a rule. */
const ANSWER_MS = 4_000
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
  const left = await stillHeld(cluster, filter, locks, PATIENCE_MS)
  if (left.length === 0) return tellFree(terminal, done, { sessions })
  const sentence = `session ${session} still holds ${namesOf(left)}: see holdfast status`
  terminal.tell(sentence, { event: 'held' })
  return EXIT.busy
}

function sessionId({ node, session }: Pick<SessionReport, 'node' | 'session'>): string {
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
  const name = namesOf(holders.slice(0, 1))
  const silent = await stillHeld(cluster, filter, holders, ANSWER_MS)
  for (const taken of Map.groupBy(silent, sessionId).values()) {
    await passSilent(cluster, taken, why, terminal)
  }
  const left = await stillHeld(cluster, filter, silent, PATIENCE_MS - ANSWER_MS)
  if (left.length === 0) return tellFree(terminal, `the holders have lost ${name}`)
  const sessions = [...new Set(left.map(sessionId))]
  const ways = sessions.map((session) => `holdfast end-session ${session}`).join('; ')
  const sentence = `${name} stays held until its program answers. To take it now: ${ways}`
  terminal.tell(sentence, { event: 'held', sessions })
  return EXIT.busy
}

/**
 * A program that blocks with `mayBlockMs` cannot answer, and its session lives on. Only the end of that session frees the
 * locks. The operator has agreed to that only when the program loses nothing else.
 */
async function passSilent(
  cluster: Cluster,
  taken: readonly LockReport[],
  why: string | undefined,
  terminal: Terminal,
): Promise<void> {
  const [lock] = taken
  if (lock === undefined) return
  const session = sessionId(lock)
  const all = await findLocks(cluster, { session })
  const rest = all.filter((one) => !taken.some((gone) => gone.lock === one.lock))
  if (rest.length === all.length) return
  const below = `${writeResource(lock.resource)} > `
  const others = rest.filter(({ resource }) => !writeResource(resource).startsWith(below))
  const silence = `${whose(lock)} does not answer. Its session ${session}`
  const fields = { event: 'no-answer', sessions: [session] }
  if (others.length > 0) {
    const way = `This command waits. To take all these locks now: holdfast end-session ${session}`
    terminal.tell(`${silence} also holds or wants ${namesOf(others)}.\n${way}`, fields)
    return
  }
  terminal.tell(`${silence} has no other lock, so this command ends it.`, fields)
  await cluster.revoke(session, why).catch((error: unknown) => {
    // The session may have ended by itself meanwhile.
    if (!CallRefusedError.is(error)) throw error
  })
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

/** Waits until the locks are free, for at most `forMs`. Returns those that are not. */
async function stillHeld(
  cluster: Cluster,
  filter: LockQueryFilter,
  taken: readonly LockReport[],
  forMs: number,
): Promise<readonly LockReport[]> {
  const ids = new Set(taken.map(idOf))
  const until = performance.now() + forMs
  for (let pauseMs = 20; ; pauseMs = Math.min(500, pauseMs * 2)) {
    const locks = await findLocks(cluster, filter)
    const left = locks.filter((lock) => lock.granted !== undefined && ids.has(idOf(lock)))
    if (left.length === 0 || performance.now() >= until) return left
    await delay(pauseMs)
  }
}

function tellFree(terminal: Terminal, done: string, fields = {}): number {
  terminal.tell(`done: ${done}`, { event: 'free', ...fields })
  return EXIT.ok
}

function namesOf(locks: readonly LockReport[]): string {
  const names = locks.slice(0, NAMED_MAX).map(({ resource }) => writeResource(resource))
  const more = locks.length - names.length
  return more > 0 ? `${names.join(', ')} and ${more} more` : names.join(', ')
}
