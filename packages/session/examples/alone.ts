import { createSessionMachine, type SessionCall, type SessionEvent } from '@holdfast/session'

const LEASE_MS = 1_000

/** The smallest node there can be: it grants every request at once. */
function answerTo(call: SessionCall): SessionEvent | undefined {
  if (call.kind === 'ping') return { ...call, kind: 'pong', authorityMs: LEASE_MS }
  if (call.kind !== 'request') return undefined
  const { call: number, lock, mode } = call
  return { kind: 'completion', call: number, lock, mode, outcome: 'granted', token: 1n }
}

/** A session that gets a lock, and whose node falls silent after 100 ms. Returns what it hears. */
export function loseOneLock(): readonly string[] {
  const session = createSessionMachine()
  const heard: string[] = []
  let now = 0

  const carryOut = (): void => {
    for (const output of session.drain()) {
      if (output.kind !== 'send') heard.push(`${now} ms: ${output.kind}`)
      const event = output.kind === 'send' && now < 100 ? answerTo(output.call) : undefined
      if (event === undefined) continue
      session.handle({ kind: 'event', event }, now)
      carryOut()
    }
  }

  const opened = { kind: 'opened', session: 'n1/1', leaseMs: LEASE_MS, node: 'n1' } as const
  session.handle({ kind: 'event', event: opened }, now)
  carryOut()

  const resource = { space: 'orders', name: 'order/42' }
  const terms = { mode: 'EX', noQueue: false, useValue: false, notify: true } as const
  const numbers = { call: session.nextNumber(), lock: session.nextNumber() }
  session.handle({ kind: 'call', call: { kind: 'request', ...numbers, resource, ...terms } }, now)
  carryOut()

  // Nothing more arrives. The session pings in vain, and gives the lock up by its own clock.
  for (let next = session.deadline(); next !== undefined; next = session.deadline()) {
    now = Math.ceil(next)
    session.handle({ kind: 'tick' }, now)
    carryOut()
  }
  return heard
}
