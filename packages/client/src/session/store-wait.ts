/** Describes which nodes a cluster on a store is waiting for, for use in timeout errors. */
import type { NodeStatus } from '@holdfast/session'
import { delay } from '@holdfast/transport/timers'
import { statusAt } from './node-discovery.ts'
import type { Session } from './session.ts'

/** The longest wait for the status, in ms. */
const ANSWER_MS = 250

/** `undefined` when the cluster waits for nobody. */
export function textOfStoreWait({ store, trouble }: NodeStatus): string | undefined {
  if (store?.waitsFor === undefined || store.waitMs === undefined) return undefined
  const left = `${Math.ceil(store.waitMs / 1_000)} s`
  if (trouble !== undefined) return `${trouble.why}; the wait ends in ${left}`
  return `the cluster waits for ${store.waitsFor.join(', ')}, whose locks may still hold; the wait ends in ${left}`
}

/** Each session's status query in flight. Many calls may time out at once, so they share it. */
const pendingQueries = new WeakMap<Session, Promise<string | undefined>>()

/** Never rejects. */
export function queryStoreWait(session: Session): Promise<string | undefined> {
  const known = pendingQueries.get(session)
  if (known !== undefined) return known
  const answer = statusAt(session)
    .then(textOfStoreWait, () => undefined)
    .finally(() => pendingQueries.delete(session))
  const text = Promise.race([answer, delay(ANSWER_MS, undefined, { ref: false })])
  pendingQueries.set(session, text)
  return text
}
