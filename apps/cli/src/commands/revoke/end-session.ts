/** `holdfast end-session`: revokes a whole session. */
import {
  CallRefusedError,
  type Cluster,
  type LockReport,
  type SessionReport,
} from '@holdfast/client'
import {
  keyOfSession,
  lastingIdOf,
  nameOfSession,
  type OfSession,
  sessionOf,
} from '@holdfast/console/internal'
import { confirm } from '../../io/confirm.ts'
import { EXIT, usageError } from '../../io/exit-code.ts'
import type { Terminal } from '../../io/terminal.ts'
import { whose } from '../inspect/show.ts'
import { findLocks } from '../queries/find-locks.ts'
import {
  connectionsOf,
  findSessions,
  isOtherProgram,
  isSameProgram,
  locateSession,
} from '../queries/find-sessions.ts'
import { assertSeesAllSessions } from '../queries/limited-user.ts'
import { readLocksFlags } from '../queries/locks-flags.ts'
import {
  ACK_TIMEOUT_MS,
  assertReason,
  describeOrphans,
  listTargets,
  namesOf,
  REVOKE_TIMEOUT_MS,
  type RevocationTargets,
  type RevokeFlags,
  reportStillHeld,
  whileHeld,
} from './revoked-locks.ts'

/** How many other sessions of the program are named. */
const SIBLINGS_MAX = 5

/** A session, or one of its locks. */
type Target = OfSession & Pick<LockReport, 'program'> & Pick<SessionReport, 'branches'>

/** Resolves with the exit code when each lock of the session is free or an orphan. */
export async function endSession(
  cluster: Cluster,
  { session, reason, yes }: RevokeFlags & { readonly session: string },
  terminal: Terminal,
): Promise<number> {
  assertReason(reason)
  readLocksFlags({ session })
  await assertSeesAllSessions(cluster)
  const filter = { session: await locateSession(cluster, session) }
  const taken = await listTargets(() => findLocks(cluster, filter))
  const all = await findSessions(cluster)
  const open = all.find((one) => connectionsOf(one).includes(filter.session))
  const target = open ?? taken.locks[0]
  if (target === undefined)
    throw usageError(`there is no session ${session}; see holdfast sessions`)
  const held = taken.locks.filter(({ orphan }) => orphan !== true)
  const others = siblingsOf(target, all).filter((one) => one.held + one.waiting > 0)
  if (open !== undefined) {
    const loses = held.length === 0 ? 'which holds no lock' : `which loses ${namesOf(held)}`
    const question = `This ends session ${session} of ${whose(open)}, ${loses}.`
    terminal.tell([question, ...describeSiblings(others)], { event: 'asked' })
    if (yes !== true) await confirm(terminal)
    await revoke(cluster, open, reason)
  } else if (held.length > 0) {
    const sentence = `Session ${session} has no connection any more. Its program may still use ${namesOf(held)} for some seconds. This command waits.`
    terminal.tell(sentence, { event: 'waiting' })
    // Otherwise the program could reclaim these locks at another node.
    if (yes === true && lastingIdOf(target) !== undefined) await revoke(cluster, target, reason)
  }
  // The program may have acquired more locks during the confirmation prompt.
  const locks = [...taken.locks, ...(await findLocks(cluster, filter))]
  const left = await awaitEnd(cluster, target, { ...taken, locks })
  const stillHeld = left.filter(({ orphan }) => orphan !== true)
  if (stillHeld.length > 0)
    return reportStillHeld(terminal, `The program still holds ${namesOf(stillHeld)}.`, stillHeld)
  const sessions = others.map(sessionOf)
  const fields = { event: 'free', sessions, orphans: left.map(({ resource }) => resource) }
  terminal.tell(
    `done: session ${session} has ended, ${describeRemaining(others.map(nameOfSession), left)}`,
    fields,
  )
  return EXIT.ok
}

/** The session may have ended by itself during the confirmation prompt. */
async function revoke(cluster: Cluster, shown: Target, reason: string | undefined): Promise<void> {
  const session = keyOfSession(shown)
  const findOpen = async (): Promise<SessionReport | undefined> =>
    (await findSessions(cluster)).find((one) => keyOfSession(one) === session)
  if (isOtherProgram((await findOpen()) ?? {}, shown))
    throw usageError(`session ${session} belongs to another program now; see holdfast sessions`)
  try {
    await cluster.revoke(session, reason)
  } catch (error) {
    if (!CallRefusedError.is(error) || (await findOpen()) !== undefined) throw error
  }
}

/** Returns the locks that remain. A program that missed the revocation may reclaim them at another node. */
async function awaitEnd(
  cluster: Cluster,
  target: Target,
  taken: RevocationTargets,
): Promise<readonly LockReport[]> {
  const own = connectionsOf(target)
  const find = async (): Promise<readonly LockReport[]> => {
    // In this order, the command cannot miss a lock that moves between two queries.
    const found: LockReport[] = []
    // An ended session is not listed, so this is the only way to find its links.
    for (const session of own) found.push(...(await findLocks(cluster, { session })))
    for (const sibling of siblingsOf(target, await findSessions(cluster))) {
      // A program may have thousands of sessions, and a lock stays in one with the same id.
      if (lastingIdOf(target) !== undefined && keyOfSession(sibling) !== keyOfSession(target))
        continue
      found.push(...(await findLocks(cluster, { session: sessionOf(sibling) })))
    }
    return found
  }
  for await (const { left, waitedMs } of whileHeld(taken, find)) {
    const stillHeld = left.filter(({ orphan }) => orphan !== true)
    const hasMoved = stillHeld.every((lock) => !own.includes(sessionOf(lock)))
    if (stillHeld.length === 0 || waitedMs >= (hasMoved ? ACK_TIMEOUT_MS : REVOKE_TIMEOUT_MS))
      return left
  }
  return []
}

/** The other sessions of the same program, including this one after a failover. */
function siblingsOf(target: Target, all: readonly SessionReport[]): readonly SessionReport[] {
  return all.filter((one) => sessionOf(one) !== sessionOf(target) && isSameProgram(one, target))
}

function describeSiblings(siblings: readonly SessionReport[]): readonly string[] {
  const more = siblings.length - SIBLINGS_MAX
  const rest =
    more > 0 ? [`It has ${more} more sessions with locks. To end all, stop its process.`] : []
  return [...siblings.slice(0, SIBLINGS_MAX).map(describeSibling), ...rest]
}

function describeSibling(sibling: SessionReport): string {
  const id = nameOfSession(sibling)
  const use = `locks held: ${sibling.held}, waited for: ${sibling.waiting}`
  return `The program also has session ${id} (${use}). To end that one: holdfast end-session ${id}`
}

function describeRemaining(siblings: readonly string[], orphans: readonly LockReport[]): string {
  const rest: string[] = []
  const named = siblings.length > SIBLINGS_MAX ? `${siblings.length} sessions` : siblings.join(', ')
  if (siblings.length > 0) rest.push(`the program keeps the locks and requests of ${named}`)
  if (orphans.length > 0) rest.push(`its persistent locks stay as ${describeOrphans(orphans)}`)
  return rest.length === 0 ? 'and its locks are free' : `but ${rest.join(', and ')}`
}
