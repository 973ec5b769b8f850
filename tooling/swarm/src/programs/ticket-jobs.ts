/**
 * Programs hand locks over to each other. The checker verifies holders and fencing tokens, and a ticket that
 * never expires blocks the next job.
 */
import { handOver, type Lock, LockLostError, OrphanNotFoundError, redeem } from '@holdfast/client'
import { Violation } from '../checkers/checker.ts'
import { type Desk, drawHoldMs, drawSignal, holding, type Job, take } from './jobs.ts'
import type { Entry, OpenTicket } from './ledger.ts'
import { delay } from './virtual-system.ts'

/** The share of a ticket's lifetime that is certain, because a node's clock may run fast. */
const CLOCK_SHARE = 0.8

async function give({ ledger, random }: Desk, entry: Entry<Lock>): Promise<void> {
  const { key, lock } = entry
  const [token, withinMs] = [lock.token, 1 + random.below(random.pick([100, 2_000, 2_000]))]
  const goodUntil = ledger.now + withinMs * CLOCK_SHARE
  ledger.leave(entry)
  try {
    if (!lock.held) return
    const text = await handOver(lock, { withinMs })
    const ticket = { text, key, token, goodUntil, attempts: 0, misses: 0 }
    ledger.tickets.push(ticket)
    // The second delivery comes at once, or after some later tickets.
    if (random.chance(1, 2)) ledger.tickets.push(ticket)
  } catch (error) {
    const facts = { isSessionLost: lock.signal.aborted, message: String(error) }
    if (!LockLostError.is(error) || !ledger.isExempt('hand-over-unanswered', facts)) throw error
  } finally {
    lock.release()
  }
}

const giver: Job = async (desk) => {
  const key = `tickets/${desk.random.pick(['a', 'b', 'c'])}`
  await give(desk, await take(desk, desk.cluster.lockspace('tickets'), key, { mode: 'EX' }))
  const takers = Array.from({ length: desk.random.pick([0, 0, 1, 2]) }, () => taker(desk))
  await Promise.all(takers.map((taking) => taking.catch(desk.judge)))
}

/** Resolves with `undefined` for a ticket that may be over, or that another call may have taken. */
async function redeemed(desk: Desk, ticket: OpenTicket): Promise<Lock | undefined> {
  const { cluster, ledger, process, random } = desk
  const limit = random.chance(1, 4) ? { signal: drawSignal(random) } : {}
  ticket.attempts += 1
  if (ticket.attempts > 1) ledger.counts.repeatedTickets += 1
  try {
    return await redeem(cluster.lockspace('tickets'), ticket.text, limit)
  } catch (error) {
    if (!OrphanNotFoundError.is(error)) throw error
    ticket.misses += 1
    if (ledger.now < ticket.goodUntil && ticket.misses === ticket.attempts)
      ledger.assertExcused(process, `missed ${ticket.key}`, error)
    return undefined
  }
}

/** A ticket works once, and nobody has its lock in between. */
function assertFirst({ ledger, process }: Desk, ticket: OpenTicket, view: number): void {
  const { key, token, redeemedInView } = ticket
  ticket.redeemedInView = view
  ledger.counts.redemptions += 1
  if (redeemedInView !== undefined) {
    const viewsSince = ledger.counts.viewChanges - redeemedInView
    if (ledger.isExempt('redeemer-node-lost', { viewsSince })) return

    throw new Violation('programs', `${process.program} redeemed a used ticket for ${key}`)
  }
  if (ledger.lastTokenOf(key) !== token)
    throw new Violation('programs', `${process.program} redeemed ${key} after another holder`)
}

const taker: Job = async (desk) => {
  const { ledger, process, random } = desk
  const [ticket, view] = [ledger.tickets.pop(), ledger.counts.viewChanges]
  const lock = ticket && (await redeemed(desk, ticket))
  if (ticket === undefined || lock === undefined) return
  const entry = { process, key: ticket.key, lock }
  if (lock.held) assertFirst(desk, ticket, view)
  ledger.enter(entry)
  ledger.assertNewest(entry)
  if (random.chance(1, 3)) await give(desk, entry)
  else await holding(desk, entry, () => delay(drawHoldMs(random)))
}

/** Only a ticket adopts these locks. */
const stranger: Job = async ({ cluster, process, random }) => {
  const name = random.pick(['a', 'b', 'c'])
  const lock = await cluster
    .lockspace('tickets')
    .acquireOrphan(name)
    .catch((error: unknown) => {
      if (!OrphanNotFoundError.is(error)) throw error
    })
  if (lock) throw new Violation('programs', `${process.program} adopted ${name} without a ticket`)
}

export const ticketJobs: readonly Job[] = [giver, giver, taker, stranger]
