/** Learns from a connection which cluster its node belongs to. Only a node that grants leases tells. */
import type { SessionEvent } from '@holdfast/session'
import { type SessionPort, type SessionPortEvents, WIRE_VERSION } from '@holdfast/session/internal'

type Pong = Extract<SessionEvent, { readonly kind: 'pong' }>

/** Why the program must not use a connection; `undefined` if it may. */
export type Verdict = string | undefined

export interface CheckedPort extends SessionPort {
  /** `undefined` until the node has granted a lease. */
  clusterId(): string | undefined
  /** Ends the session as if its node had refused it. */
  refuse(detail: string): void
}

interface Check {
  /** Called with each lease. The session gets no event while the result is pending. */
  onLease(clusterId: string | undefined): Promise<Verdict> | undefined
  onEnd?(): void
}

/** Invariant: a session gets no lease that `check` has not accepted, and so uses no lock under it. */
export function withClusterCheck(port: SessionPort, check: Check): CheckedPort {
  let clusterId: string | undefined
  let receiver: SessionPortEvents | undefined
  let held: (() => void)[] | undefined
  const inTurn = (step: () => void): void => void (held ? held.push(step) : step())
  const refuse = (detail: string): void =>
    receiver?.onEvents([{ kind: 'closed', reason: 'refused', detail }])
  const onEvents = (events: readonly SessionEvent[]): void => {
    let lease: Pong | undefined
    for (const event of events) {
      if (event.kind !== 'pong' || !isLease(event)) continue
      lease = event
      clusterId ??= event.clusterId
    }
    const verdict = lease && !held ? check.onLease(clusterId) : undefined
    if (verdict !== undefined) held = []
    void verdict?.then((detail) => {
      const steps = held ?? []
      held = undefined
      if (detail === undefined) for (const step of steps) step()
      else refuse(detail)
    })
    inTurn(() => receiver?.onEvents(events))
  }
  return {
    ...port,
    clusterId: () => clusterId,
    refuse,
    send: (call) =>
      port.send(call.kind === 'ping' && !clusterId ? { ...call, version: WIRE_VERSION } : call),
    receive(given) {
      receiver = given
      const onClose = (reason: string): void => {
        check.onEnd?.()
        inTurn(() => receiver?.onClose(reason))
      }
      port.receive({ onEvents, onClose })
    },
    close(reason) {
      receiver = undefined
      check.onEnd?.()
      port.close(reason)
    },
  }
}

/** Pings once on a connection without a session, and closes it. Resolves with the lease, if the node grants one. */
export async function askForLease(
  port: SessionPort,
  signal: AbortSignal,
): Promise<Pong | undefined> {
  const { promise, resolve } = Promise.withResolvers<Pong | undefined>()
  const giveUp = (): void => resolve(undefined)
  signal.addEventListener('abort', giveUp)
  if (signal.aborted) giveUp()
  port.receive({
    onEvents(events) {
      for (const one of events) if (one.kind === 'pong' && one.call === 1) resolve(one)
    },
    onClose: giveUp,
  })
  port.send({ kind: 'spare', call: 0 })
  port.send({ kind: 'ping', call: 1, sent: 0, version: WIRE_VERSION })
  const answer = await promise
  signal.removeEventListener('abort', giveUp)
  port.send({ kind: 'close', call: 0 })
  port.close('the client needs this connection no more')
  return answer && isLease(answer) ? answer : undefined
}

function isLease({ authorityMs }: Pong): boolean {
  return authorityMs > 0
}
