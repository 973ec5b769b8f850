/**
 * Programs hand locks over to each other. The checker verifies holders and fencing tokens, and a ticket that
 * never expires blocks the next job.
 */
import { handOver, type Lock, OrphanNotFoundError, redeem } from '@holdfast/client'
import { Violation } from '../checkers/checker.ts'
import { drawHoldMs, drawSignal, holding, type Job, type JobContext, take } from './jobs.ts'
import type { Entry, OpenTicket } from './program-checker.ts'
import { delay } from './virtual-system.ts'

/** The share of a ticket's lifetime that is certain, because a node's clock may run fast. */
const CLOCK_SHARE = 0.8

async function give({ checker, random }: JobContext, entry: Entry<Lock>): Promise<void> {
  const { key, lock } = entry
  const [token, withinMs] = [lock.token, 1 + random.below(random.pick([100, 2_000, 2_000]))]
  const goodUntil = checker.now + withinMs * CLOCK_SHARE
  checker.leave(entry)
  try {
    if (!lock.held) return
    const text = await handOver(lock, { withinMs })
    const ticket = { text, key, token, goodUntil, attempts: 0, misses: 0 }
    checker.tickets.push(ticket)
    // The second delivery comes at once, or after some later tickets.
    if (random.chance(1, 2)) checker.tickets.push(ticket)
  } finally {
    lock.release()
  }
}

const giver: Job = async (context) => {
  const key = `tickets/${context.random.pick(['a', 'b', 'c'])}`
  await give(
    context,
    await take(context, context.cluster.lockspace('tickets'), key, { mode: 'EX' }),
  )
  const takers = Array.from({ length: context.random.pick([0, 0, 1, 2]) }, () => taker(context))
  await Promise.all(takers.map((taking) => taking.catch(context.checkError)))
}

/** Resolves with `undefined` for a ticket that may have expired, or that another call may have taken. */
async function redeemed(context: JobContext, ticket: OpenTicket): Promise<Lock | undefined> {
  const { cluster, checker, process, random } = context
  const limit = random.chance(1, 4) ? { signal: drawSignal(random) } : {}
  ticket.attempts += 1
  if (ticket.attempts > 1) checker.counts.repeatedTickets += 1
  try {
    return await redeem(cluster.lockspace('tickets'), ticket.text, limit)
  } catch (error) {
    if (!OrphanNotFoundError.is(error)) throw error
    ticket.misses += 1
    if (checker.now < ticket.goodUntil && ticket.misses === ticket.attempts)
      checker.assertExcused(process, `missed ${ticket.key}`, error)
    return undefined
  }
}

/** A ticket works once, and nobody has its lock in between. */
function assertFirst({ checker, process }: JobContext, ticket: OpenTicket): void {
  const { key, token, isRedeemed } = ticket
  ticket.isRedeemed = true
  checker.counts.redemptions += 1
  if (isRedeemed)
    throw new Violation('programs', `${process.program} redeemed a used ticket for ${key}`)
  if (checker.lastTokenOf(key) !== token)
    throw new Violation('programs', `${process.program} redeemed ${key} after another holder`)
}

const taker: Job = async (context) => {
  const { checker, process, random } = context
  const ticket = checker.tickets.pop()
  const lock = ticket && (await redeemed(context, ticket))
  if (ticket === undefined || lock === undefined) return
  const entry = { process, key: ticket.key, lock }
  if (lock.held) assertFirst(context, ticket)
  checker.enter(entry)
  checker.assertNewest(entry)
  if (random.chance(1, 3)) await give(context, entry)
  else await holding(context, entry, () => delay(drawHoldMs(random)))
}

/** Only a ticket adopts these locks. */
const adopterWithoutTicket: Job = async ({ cluster, process, random }) => {
  const name = random.pick(['a', 'b', 'c'])
  const lock = await cluster
    .lockspace('tickets')
    .acquireOrphan(name)
    .catch((error: unknown) => {
      if (!OrphanNotFoundError.is(error)) throw error
    })
  if (lock) throw new Violation('programs', `${process.program} adopted ${name} without a ticket`)
}

export const ticketJobs: readonly Job[] = [giver, giver, taker, adopterWithoutTicket]
