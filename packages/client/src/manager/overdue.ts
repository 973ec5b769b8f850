/**
 * Fails calls that have timed out without any node completing them. The client first queries a node's status,
 * so that the error can give a reason. 100,000 timeouts may expire at once, so the calls share one query, and
 * are failed in batches that leave time for pings.
 */
import type { NodeStatus } from '@holdfast/session/internal'
import { delay } from '@holdfast/transport/timers'
import { repeatInAnySession } from '../session/queries.ts'
import { troubleIn } from '../session/verdict.ts'
import type { SessionManager } from './session-manager.ts'

/**
 * How long the client waits for the reason, in ms. Together with the lag of the timeout's timer, which rounds
 * up, it stays below 250.
 */
const REASON_MS = 145

/** `end` fails one call, and is told why no node has granted the lock. */
export function endOverdue(manager: SessionManager, end: (reason: string) => void): void {
  if (manager.overdue.push(end) > 1) return
  void findReason(manager).then((why) => {
    for (const one of manager.overdue.splice(0)) manager.note({ begin: () => one(why) }, 'ending')
  })
}

async function findReason(manager: SessionManager): Promise<string> {
  const over = delay(REASON_MS, undefined)
  const asking = repeatInAnySession(manager.any, (session) => session.status())
  const status = await Promise.race([asking.catch(() => over), over])
  if (status === undefined) return silenceOf(manager)
  const trouble = troubleIn(status) ?? drainIn(status)
  if (trouble !== undefined) return trouble
  // A healthy node may still complete the call itself, and it knows who holds the lock.
  await over
  return `${status.node} is held up by earlier calls, by another node, or by a change of the cluster`
}

/** A node that is up may turn the program away, as after a change of the token. */
function silenceOf({ failure, machine }: SessionManager): string {
  const attempts = (machine.current === undefined && failure?.attempts) || []
  const refusal = attempts.find(({ code, mayPass }) => code === 'refused' || !mayPass)
  return refusal?.detail ?? `no node has answered${attempts[0] ? `: ${attempts[0].detail}` : ''}`
}

function drainIn({ node, members }: NodeStatus): string | undefined {
  const isDrained = members.some((member) => member.node === node && member.state === 'drained')
  return isDrained ? `${node} is drained, and grants no new locks` : undefined
}
