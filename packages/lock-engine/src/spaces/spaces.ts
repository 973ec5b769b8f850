/**
 * The lockspaces that sessions of this node have open. A lockspace can be used without opening it. Then its
 * attributes are the defaults.
 *
 * The files: the life of one lockspace in `space.ts`, its attributes in `attributes.ts`, the ways to leave it in
 * `leaving.ts`, `recovery` events in `lifecycle.ts`.
 */

import { nameBytesMax } from '../model/limits.ts'
import { internalSession } from '../model/lock-id.ts'
import {
  type EngineEvent,
  type LockCall,
  refusalOf,
  type SpaceAttributes,
} from '../model/messages.ts'
import { defaultAttributes } from '../model/space-attributes.ts'
import type { Job } from '../services/long-work.ts'
import { attributesError } from './attributes.ts'
import { discardLocks, type SessionTables } from './leaving.ts'
import { Lifecycle, type LifecycleEvent, type SpaceView } from './lifecycle.ts'
import { type LeaveCall, type OpenCall, Space, type SpaceHost } from './space.ts'

/** Lockspaces that sessions of this node have open, are opening or are leaving. */
const spacesMax = 1_024
/** Calls that wait for one lockspace to be opened. */
const openersMax = 4_096
/** A session that fails over loses its locks if a lockspace is refused. So for it both limits are so many times higher. */
const reopenFactor = 8

export class Spaces {
  readonly #tables: SessionTables
  readonly #host: SpaceHost
  readonly #spaces = new Map<string, Space>()
  /** The lockspace of each lock of the engine's own session. */
  readonly #byLock = new Map<number, Space>()
  readonly #lifecycle = new Lifecycle()
  #numbers = 0

  constructor(tables: SessionTables) {
    this.#tables = tables
    this.#host = this.#createHost()
  }

  #createHost(): SpaceHost {
    return {
      nextNumber: () => {
        this.#numbers += 1
        return this.#numbers
      },
      call: (space, call) => this.#callFor(space, call),
      event: (session, event) => this.#tables.event(session, event),
      listens: (session, space) => {
        for (const update of this.#lifecycle.soFar()) this.#notify(session, space, update)
      },
      isRecovering: () => this.#lifecycle.isRunning,
      closed: ({ name }) => this.#spaces.delete(name),
    }
  }

  /** The completion reaches `onInternalEvent` after the current step, because it triggers further calls. */
  #callFor(space: Space, call: LockCall): void {
    this.#byLock.set(call.lock, space)
    this.#tables.holders.calls.call(internalSession, call)
  }

  /** Answers with one event, `space` or `refused`, now or later. */
  open(session: number, call: OpenCall): void {
    const space = this.#spaces.get(call.space) ?? new Space(call.space, this.#host)
    const error = openError(call) ?? this.#capacityError(space, call)
    if (error !== undefined) {
      this.#tables.event(session, refusalOf(call, error))
      return
    }
    this.#spaces.set(call.space, space)
    space.open(session, call)
  }

  #capacityError({ name, openerCount }: Space, { again }: OpenCall): string | undefined {
    const factor = again === true ? reopenFactor : 1
    if (!this.#spaces.has(name) && this.#spaces.size >= factor * spacesMax) {
      return `the sessions of this node have ${spacesMax} lockspaces open, and that is the limit`
    }
    if (openerCount >= factor * openersMax) {
      return `${openersMax} calls wait for this lockspace to be opened already: try again`
    }
    return undefined
  }

  /** Answers like `open`. Give the tables no other input of the session before the job has ended. */
  *leave(session: number, call: LeaveCall): Job {
    const space = this.#spaces.get(call.space)
    if (space?.has(session) !== true) {
      const reason = 'the session does not have this lockspace open'
      this.#tables.event(session, refusalOf(call, reason))
      return
    }
    const error = yield* discardLocks(this.#tables, session, call)
    if (error === undefined) space.leave(session, call.call)
    else this.#tables.event(session, refusalOf(call, error))
  }

  /** The session has ended. The holder table frees its locks. */
  sessionEnded(session: number): void {
    for (const space of [...this.#spaces.values()]) space.sessionEnded(session)
  }

  /** Takes an event for the engine's own session. */
  onInternalEvent(event: EngineEvent): void {
    if (event.kind !== 'completion') return
    const space = this.#byLock.get(event.lock)
    if (event.mode === undefined) this.#byLock.delete(event.lock)
    space?.onCompletion(event)
  }

  /** True when no session of this node has a lockspace open. */
  get areAllDefault(): boolean {
    return this.#spaces.size === 0
  }

  /** The attributes of a lockspace, or the defaults when no session of this node has it open. */
  attributesOf(space: string): SpaceAttributes {
    return this.#spaces.get(space)?.attributes ?? defaultAttributes
  }

  /** The lockspaces that the session has open. */
  openedBy(session: number): readonly SavedSpace[] {
    const open = [...this.#spaces.values()].filter((space) => space.has(session))
    return open.map(({ name, attributes }) => ({ space: name, attributes }))
  }

  /** A view is installed. Resources of lost nodes grant nothing from now on. */
  *onInstalled(view: SpaceView): Job {
    yield* this.#notifyAll(this.#lifecycle.installed(view))
  }

  /** The installed view is active, so failed nodes are guaranteed to have stopped. */
  *onActivated(): Job {
    yield* this.#notifyAll(this.#lifecycle.activated())
  }

  /** All transfers have come, so all resources grant again. */
  *onOpened(): Job {
    yield* this.#notifyAll(this.#lifecycle.opened())
    for (const space of [...this.#spaces.values()]) space.proceed()
  }

  *#notifyAll(update: LifecycleEvent | undefined): Job {
    if (update === undefined) return
    for (const space of this.#spaces.values()) {
      for (const session of space.listeners()) yield this.#notify(session, space, update)
    }
  }

  #notify(session: number, { name }: Space, update: LifecycleEvent): void {
    this.#tables.event(session, { kind: 'recovery', space: name, ...update })
  }
}

/** Validates an `open-space` call. Returns an error message or `undefined`. */
function openError({ space, create, attributes = {} }: OpenCall): string | undefined {
  if (!isName(space))
    return `a lockspace is named by 1 to ${nameBytesMax} bytes, each as one character`
  if (create !== undefined && create !== 'new' && create !== 'existing') {
    return `${create} is no way to open a lockspace: create is new or existing`
  }
  return attributesError(attributes)
}

function isName(space: string): boolean {
  if (space.length === 0 || space.length > nameBytesMax) return false
  return [...space].every((character) => character <= '\u00ff')
}

/** A lockspace that a session had open. */
export interface SavedSpace {
  readonly space: string
  readonly attributes: SpaceAttributes
}
