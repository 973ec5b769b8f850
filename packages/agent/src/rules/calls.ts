/** The locks and open calls of a program. Each call ends in one completion, unless the program gets `closed`. */
import type { CallLine, CallResult } from '../lines/types.ts'
import type { CallOutput, OpenCall, ProgramLock } from './types.ts'

export const OPEN_CALLS_MAX = 100_000
export const DEFAULT_SPACE = 'default'

const refused = (reason: string): CallResult => ({ outcome: 'refused', reason })
const isFirst = ({ name, lock }: CallLine): boolean => name !== undefined && lock !== undefined

/** Refuses a call on a lock that only another kind of lock takes. */
function misuseOf({ recipe }: ProgramLock, { kind, params }: CallLine): CallResult | undefined {
  if ((params['done'] ?? params['unused']) !== undefined && recipe !== 'run-once')
    return refused('only the unlock of a run-once has the field done or unused')
  if (recipe === undefined) return undefined
  const isPlain = Object.entries(params).every(
    ([key, value]) => ['done', 'unused'].includes(key) || value === false,
  )
  if (kind !== 'convert' && isPlain) return undefined
  return refused(`the lock of a ${recipe} call takes only a plain unlock or cancel`)
}

export class Calls {
  /** How many locks the program may believe that it has. */
  heldCount = 0
  readonly #put: (output: CallOutput) => void
  /** Keyed by the program's lock ids. */
  readonly #locks = new Map<number, ProgramLock>()
  /** The oldest comes first. */
  readonly #open = new Set<OpenCall>()
  /** The open unlocks of held locks. That of a run keeps its lock for `atLeastMs`. */
  readonly #unlocks = new Set<OpenCall>()
  #hasSession = false
  #isFinding = false

  constructor(put: (output: CallOutput) => void) {
    this.#put = put
  }

  /** True while the program has a lock, or is still unlocking one. */
  get hasLocks(): boolean {
    return this.heldCount + this.#unlocks.size > 0
  }

  get isIdle(): boolean {
    return this.heldCount + this.#open.size === 0
  }

  /** The locks for which `hasLocks` is true. */
  get locks(): readonly ProgramLock[] {
    const held = [...this.#locks.values()].filter(({ isHeld }) => isHeld)
    return [...new Set([...held, ...[...this.#unlocks].flatMap(({ lock }) => lock ?? [])])]
  }

  add(line: CallLine): void {
    const problem = this.#refusalOf(line)
    if (problem === undefined) this.#begin(this.#newCall(line))
    else this.answer(line, problem)
  }

  #newCall(line: CallLine): OpenCall {
    const lock = isFirst(line) ? this.#newLock(line) : this.#locks.get(line.lock ?? -1)
    const holds = line.holds
      ?.flatMap((own) => this.#locks.get(own) ?? [])
      .filter(({ isHeld }) => isHeld)
    const open = { line, lock, holds, isSent: false }
    this.#open.add(open)
    if (lock !== undefined) lock.calls += 1
    if (lock !== undefined && isFirst(line)) lock.first = open
    if (lock === undefined || line.kind !== 'unlock') return open
    if (lock.isHeld) this.#unlocks.add(open)
    if (line.params['subtree'] !== 'below') lock.hasWork = false
    return open
  }

  /** Ends a call that was never open. */
  answer({ call, lock }: Pick<CallLine, 'call' | 'lock'>, result: CallResult): void {
    this.#put({ kind: 'write', line: { kind: 'completion', call, lock, ...result } })
  }

  #refusalOf(line: CallLine): CallResult | undefined {
    const { kind, lock, parent } = line
    const known = this.#locks.get(lock ?? -1)
    // Unlock and cancel are exempt from the quota, but only for a few open calls per lock.
    const isRelease = (kind === 'unlock' || kind === 'cancel') && (known?.calls ?? 0) < 4
    if (this.#open.size >= OPEN_CALLS_MAX && !isRelease)
      return { ...refused(`${OPEN_CALLS_MAX} calls are open: let some of them end`), code: 'quota' }
    if (lock === undefined) return undefined
    if (!isFirst(line))
      return known ? misuseOf(known, line) : refused(`there is no lock ${lock} any more`)
    if (known !== undefined) return refused(`the number ${lock} is that of another lock`)
    return parent === undefined ? undefined : this.#refusalOfParent(parent)
  }

  #refusalOfParent(parent: number): CallResult | undefined {
    const { isHeld, recipe } = this.#locks.get(parent) ?? {}
    if (recipe !== undefined) return refused(`the lock of a ${recipe} call cannot be a parent`)
    return isHeld ? undefined : refused(`the parent ${parent} is no granted lock`)
  }

  #newLock(line: CallLine): ProgramLock {
    const { kind, lock: own = 0, parent: above = -1, space, name = '', isScoped = false } = line
    const parent = this.#locks.get(above)
    const resource = { space: space ?? parent?.resource.space ?? DEFAULT_SPACE, name }
    const recipe = kind === 'request' || kind === 'adopt' ? undefined : kind
    const lock = {
      own,
      number: 0,
      recipe,
      resource,
      parent,
      first: undefined,
      calls: 0,
      isHeld: false,
      hasWork: isScoped,
    }
    this.#locks.set(own, lock)
    return lock
  }

  #begin(open: OpenCall): void {
    const first = open.lock?.first
    if (first !== undefined && first !== open && !first.isSent) this.#follow(first, open)
    else if (!this.#hasSession) this.#findSession()
    else {
      open.isSent = true
      this.#put({ kind: 'call', open })
    }
  }

  /**
   * Handles a call on a lock whose request is still unsent. Unlock and cancel withdraw it locally; other
   * calls wait behind it.
   */
  #follow(first: OpenCall, open: OpenCall): void {
    const { kind, params } = open.line
    if (kind === 'convert' || params['subtree'] === 'below') return
    const outcome = kind === 'cancel' ? 'cancelled' : 'unlocked'
    const others = first.lock?.calls === 2 ? [first, open] : this.#openOn(first.lock)
    for (const one of others) this.#end(one, { outcome })
  }

  #openOn(lock: ProgramLock | undefined): readonly OpenCall[] {
    return [...this.#open].filter((one) => one.lock === lock)
  }

  #findSession(): void {
    if (!this.#isFinding) this.#put({ kind: 'find-session' })
    this.#isFinding = true
  }

  onSessionReady(): void {
    this.#hasSession = true
    this.#isFinding = false
    for (const open of this.#open) if (!open.isSent) this.#begin(open)
  }

  onCompleted(open: OpenCall, result: CallResult): void {
    const { lock } = open
    const isPlain = lock?.first === open && lock.calls === 1 && lock.parent === undefined
    if (result.code === 'leaving' && isPlain) {
      // The request goes to the session's next node.
      open.isSent = false
      this.#findSession()
    } else this.#end(open, result)
  }

  #end(open: OpenCall, result: CallResult): void {
    if (!this.#open.delete(open)) return
    this.#unlocks.delete(open)
    const { line, lock } = open
    if (lock !== undefined) lock.calls -= 1
    if (lock?.first === open) this.#onFirstEnded(lock, result)
    this.answer(line, result)
  }

  #onFirstEnded(lock: ProgramLock, { outcome }: CallResult): void {
    lock.first = undefined
    lock.isHeld = outcome === 'granted'
    if (lock.isHeld) this.heldCount += 1
    else this.forget(lock)
  }

  forget(lock: ProgramLock): void {
    if (lock.isHeld) this.heldCount -= 1
    lock.isHeld = false
    if (this.#locks.get(lock.own) === lock) this.#locks.delete(lock.own)
  }

  /**
   * True if the ended session can be replaced transparently: no lock was held, and no sent call may have had
   * a lasting effect.
   */
  get mayRenew(): boolean {
    const mayLast = ({ line: { kind, params }, lock, isSent }: OpenCall): boolean =>
      isSent &&
      (kind === 'adopt' || kind === 'purge' || params['persistent'] === true || !!lock?.parent)
    return this.heldCount === 0 && ![...this.#open].some(mayLast)
  }

  /** Resubmits the open calls on a new session. */
  renew(): void {
    this.#hasSession = false
    for (const open of this.#open) open.isSent = false
    for (const open of this.#open) {
      const isOfGoneLock = open.lock !== undefined && open.lock.first === undefined
      if (isOfGoneLock) this.#end(open, refused('the lock is gone'))
      else this.#begin(open)
    }
  }
}
