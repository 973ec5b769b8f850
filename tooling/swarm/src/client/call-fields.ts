/** Fields of a call, from the options that a client gives. */
import type { SessionInput } from '@holdfast/session'
import type { LockCall, PlainCall } from '@holdfast/session/internal'
import type { ClientLock, RequestOptions } from './contract.ts'

/** The session needs the parent of each lock. For a new lock, `lock` is the parent. */
export function inputOf(call: LockCall | PlainCall, lock: ClientLock | undefined): SessionInput {
  const parentNumber = 'parent' in call ? call.parent : lock?.parent?.lock
  return { kind: 'call', call, listener: { parentNumber } } as SessionInput
}

export function numberOf(parent: ClientLock | undefined): { readonly parent?: number } {
  return parent === undefined ? {} : { parent: parent.lock }
}

/** Whether the call waits in FIFO order, so that no later request is granted before it. */
export function keepsOrder({
  anyOrder,
  atHead,
  expedite,
  timeoutMs,
  ...rest
}: RequestOptions): boolean {
  const alternates = rest.alternatePR === true || rest.alternateCW === true
  const jumps = anyOrder === true || atHead === true || expedite === true
  return !jumps && !alternates && timeoutMs === undefined
}
