/**
 * Fails calls that have timed out without any node completing them. The client first queries a node's status,
 * so that the error can give a reason. 100,000 timeouts may expire at once, so the calls share one query, and
 * are failed in batches that leave time for pings.
 */
import type { NodeStatus } from '@holdfast/session'
import { delay, setImmediate } from '@holdfast/transport/timers'
import { askAny } from '../session/ask-any.ts'
import { textOfStoreWait } from '../session/store-wait.ts'
import type { SessionKeeper } from './session-keeper.ts'

/** Fails one call. `reason` explains why no node has granted the lock. */
type EndCall = (reason: string) => void

/**
 * How long the client waits for the reason, in ms. Together with the lag of the timeout's timer, which rounds
 * up, it stays below 250.
 */
const REASON_MS = 145
/** How many calls end in one turn of the event loop. */
const PORTION = 500

/** The calls that wait for the status query in flight. */
const waiting = new WeakMap<SessionKeeper, EndCall[]>()

export function endOverdue(keeper: SessionKeeper, end: EndCall): void {
  const calls = waiting.get(keeper)
  if (calls === undefined) void endAll(keeper, [end])
  else calls.push(end)
}

async function endAll(keeper: SessionKeeper, calls: EndCall[]): Promise<void> {
  waiting.set(keeper, calls)
  const reason = await findReason(keeper)
  waiting.delete(keeper)
  for (const [at, end] of calls.entries()) {
    if (at % PORTION === PORTION - 1) await new Promise((resolve) => setImmediate(resolve))
    end(reason)
  }
}

async function findReason(keeper: SessionKeeper): Promise<string> {
  const over = delay(REASON_MS, undefined)
  const asking = askAny(() => keeper.any(undefined), { kind: 'query', what: 'status' })
  const answered = await Promise.race([asking.catch(() => over), over])
  const status = answered?.status
  if (status === undefined) return refusalIn(keeper) ?? 'no node has answered'
  const trouble = textOfStoreWait(status) ?? troubleIn(status)
  if (trouble !== undefined) return trouble
  // A healthy node may still complete the call itself, and it knows who holds the lock.
  await over
  return `${status.node} is busy with earlier calls, or with a change of the cluster`
}

/** A node that is up may turn the program away, as after a change of the token. */
function refusalIn({ failure }: SessionKeeper): string | undefined {
  return failure?.attempts.find(({ code, mayPass }) => code === 'refused' || !mayPass)?.detail
}

function troubleIn({ node, members, trouble, unfenced }: NodeStatus): string | undefined {
  if (trouble !== undefined) return trouble.why
  if (unfenced !== undefined)
    return `the cluster waits for the fence to stop ${unfenced.join(' and ')}`
  const isDrained = members.some((member) => member.node === node && member.state === 'drained')
  return isDrained ? `${node} is drained, and grants no new locks` : undefined
}
