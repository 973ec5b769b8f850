import type { Epoch, Incarnation, Instant } from '@holdfast/primitives'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import type { SpaceAttributes } from '@holdfast/session/internal'
import { type Checker, Violation } from './checker.ts'

const NAME = 'lockspaces'

type OpenCall = Extract<SessionCall, { readonly kind: 'open-space' }>
type RecoveryEvent = Extract<SessionEvent, { readonly kind: 'recovery' }>

interface Opening {
  readonly incarnation: Incarnation
  readonly session: number
  readonly space: string
  readonly since: Instant
  readonly attributes: SpaceAttributes
  /** True after a call to leave the lockspace. */
  leaving: boolean
}

interface OpenRequest {
  readonly at: Instant
  readonly call: OpenCall
  /** True once `close` has followed. The node may still answer the call, but the session keeps nothing open. */
  isClosing?: boolean
}

interface RecoveryState {
  epoch: Epoch
  stopped: boolean
}

/**
 * All nodes that have a lockspace open agree on its attributes, and each has the attributes that it
 * requested. A lockspace that was opened as new was open nowhere before. Recovery events arrive in order.
 */
export function createLockspaces(): Checker {
  const open = new Map<string, Opening>()
  const calls = new Map<string, OpenRequest>()
  const recoveryStates = new Map<string, RecoveryState>()
  const actsUntil = new Map<Incarnation, Instant>()

  const forgetSession = (prefix: string, ...tables: readonly Map<string, unknown>[]): void => {
    for (const known of tables) {
      for (const key of known.keys()) if (key.startsWith(prefix)) known.delete(key)
    }
  }
  const check = (at: Instant, opening: Opening, asked: OpenRequest): void => {
    checkRequested(opening, asked.call)
    for (const other of open.values()) {
      if ((actsUntil.get(other.incarnation) ?? 0) <= at || other.leaving) continue
      if (other.space === opening.space) checkPair(opening, other, asked)
    }
  }
  const onSpace = (at: Instant, { incarnation, session }: Owner, event: SpaceEvent): void => {
    const prefix = `${incarnation}/${session}/`
    const { space, attributes } = event
    const key = `${prefix}${space}`
    if (event.outcome === 'left') {
      open.delete(key)
      recoveryStates.delete(key)
      return
    }
    const asked = calls.get(`${prefix}${event.call} ${space}`)
    if (attributes === undefined || asked === undefined) {
      throw new Violation(NAME, `lockspace ${space} was opened without attributes, or unasked`)
    }
    const opening = { incarnation, session, space, since: at, attributes, leaving: false }
    check(at, opening, asked)
    if (!open.has(key) && asked.isClosing !== true) open.set(key, opening)
  }
  const onClose = (prefix: string): void => {
    forgetSession(prefix, open) // It receives events until it is closed.
    for (const [key, asked] of calls) if (key.startsWith(prefix)) asked.isClosing = true
  }
  return {
    name: NAME,
    onPower({ process, mayContinueUntil }) {
      actsUntil.set(process.incarnation, mayContinueUntil)
    },
    onCall({ at, process, session, call }) {
      const prefix = `${process.incarnation}/${session}/`
      if (call.kind === 'open-space') calls.set(`${prefix}${call.call} ${call.space}`, { at, call })
      else if (call.kind === 'close') onClose(prefix)
      else if (call.kind === 'leave-space') {
        const opening = open.get(`${prefix}${call.space}`)
        if (opening !== undefined) opening.leaving = true
      }
    },
    onEvent({ at, process, session, event }) {
      const { incarnation } = process
      const prefix = `${incarnation}/${session}/`
      if (event.kind === 'closed') forgetSession(prefix, open, calls, recoveryStates)
      else if (event.kind === 'recovery') onRecovery(recoveryStates, prefix, event)
      else if (event.kind === 'space') onSpace(at, { incarnation, session }, event)
    },
    onEnd: ({ process }) => forgetSession(process.incarnation, open, calls, recoveryStates),
  }
}

type Owner = Pick<Opening, 'incarnation' | 'session'>
type SpaceEvent = Extract<SessionEvent, { readonly kind: 'space' }>

function checkRequested({ space, attributes }: Opening, call: OpenCall): void {
  for (const [name, value] of Object.entries(call.attributes ?? {})) {
    if (attributes[name as keyof SpaceAttributes] === value) continue
    const text = textOf(attributes)
    throw new Violation(
      NAME,
      `lockspace ${space} was opened with ${text}, ${name} was to be ${value}`,
    )
  }
}

function checkPair(opening: Opening, other: Opening, asked: OpenRequest): void {
  const [text, others] = [textOf(opening.attributes), textOf(other.attributes)]
  const { space } = opening
  if (text !== others) {
    throw new Violation(NAME, `lockspace ${space} is open with ${text} and with ${others}`)
  }
  if (asked.call.create === 'new' && other.since < asked.at) {
    throw new Violation(NAME, `lockspace ${space} was opened as new while somebody had it open`)
  }
}

function onRecovery(
  recoveryStates: Map<string, RecoveryState>,
  prefix: string,
  event: RecoveryEvent,
): void {
  const { space, phase, epoch } = event
  const key = `${prefix}${space}`
  const before = recoveryStates.get(key) ?? { epoch: 0, stopped: false }
  const where = `${phase} of epoch ${epoch} in lockspace ${space}`
  if (epoch < before.epoch)
    throw new Violation(NAME, `${where} was told after epoch ${before.epoch}`)
  if (phase !== 'stopped' && !before.stopped) {
    throw new Violation(NAME, `${where} was told without a stop before it`)
  }
  recoveryStates.set(key, { epoch, stopped: phase !== 'resumed' })
}

function textOf({ valueBytes, deadlockMs, mastering }: SpaceAttributes): string {
  return `${valueBytes} bytes, ${deadlockMs} ms, ${mastering}`
}
