/** The sessions and locks of a script by their names, and their events in the words of the script. */

import type { NodeId } from '@holdfast/primitives'
import { invariant } from '@holdfast/primitives/internal'
import type { Claim } from '../../src/model/conversion.ts'
import type { EngineEvent } from '../../src/model/messages.ts'
import { isSame } from '../../src/model/range.ts'
import {
  anyNames,
  engineCommands,
  eventTable,
  type Heard as HeardOf,
  hear,
  meaningOf,
  type Names,
  parseLine,
  type Step,
} from '../../src/script/index.ts'
import type { Process } from '../harness/cluster.ts'
import { modes } from '../harness/specification.ts'
import { type Held, type Session, type Words, World, type WorldOptions } from '../harness/world.ts'

/** An event of a session. */
export interface Heard extends HeardOf<EngineEvent> {
  readonly session: Session
  /** The notice has no higher mode than an earlier one. */
  readonly isRepeated: boolean
}

/** A line of a script. `label` is the name of the lock in it. */
export interface Line {
  readonly step: Step | Words
  readonly session: Session | undefined
  readonly label: string
}

export class Cast {
  readonly world: World
  readonly #sessions = new Map<Session, string>()
  /** All locks in the order of their requests. */
  readonly #locks = new Map<Held, string>()
  /** The highest mode in a notice since the last grant. */
  readonly #notified = new Map<Held, readonly Claim[]>()
  #heard: Heard[] = []

  constructor(options: WorldOptions) {
    this.world = new World({
      ...options,
      isRefereed: true,
      onEvent: (process, number, event) =>
        this.#hear(this.#sessionsAt(process)[number - 1] as Session, event),
    })
  }

  /** Each process numbers its sessions from 1, as real nodes do. So the engine must tell equal numbers apart. */
  open(name: string, node: NodeId): Session {
    const session = this.world.session(node, this.#sessionsAt(this.world.node(node)).length + 1)
    this.#sessions.set(session, name)
    return session
  }

  session(name: string): Session {
    const session = lastNamed(this.#sessions, name)
    invariant(session !== undefined, `there is no session ${name}`)
    return session
  }

  read(text: string): Line {
    const line = parseLine(text, engineCommands)
    invariant(line !== undefined, 'there is a command')
    const { command, given } = line
    const label = given.get('lock')?.value ?? ''
    const session =
      line.session === undefined
        ? lastNamed(this.#locks, label)?.session
        : this.session(line.session.value)
    const names = session === undefined ? anyNames : this.#names(session)
    return { step: meaningOf(command, given, names) as Step | Words, session, label }
  }

  /** Makes the call of a line, or closes its session. A new lock gets the label as its name. */
  perform({ step, session, label }: Line): void {
    invariant(session !== undefined, 'whose call is it?')
    if (step.kind === 'request' || step.kind === 'adopt') {
      this.#locks.set(this.world.newLock(session), label)
    }
    if (step.kind === 'close') this.world.close(session)
    else this.world.call(session, step as Words)
  }

  /** The events since the last call, lock by lock, in the order of the requests. */
  takeHeard(): readonly Heard[] {
    const heard = this.#heard
    this.#heard = []
    const labels = [...this.#locks.values()]
    const placeOf = ({ of }: Heard): number => ('lock' in of ? labels.lastIndexOf(of.lock) : -1)
    return heard.sort((a, b) => placeOf(a) - placeOf(b))
  }

  /** Drops the events of the sessions with this name. */
  forget(name: string): void {
    this.#heard = this.#heard.filter(({ session }) => this.#sessions.get(session) !== name)
  }

  #sessionsAt(process: Process): readonly Session[] {
    return this.world.sessions.filter((session) => session.process === process)
  }

  #names(session: Session): Names {
    const numberOf = (name: string): number => {
      const lock = lastNamed(this.#locks, name)
      invariant(lock !== undefined, `there is no lock ${name}`)
      return lock.number
    }
    return {
      ...anyNames,
      space: 'test',
      lock: numberOf,
      anyLock: numberOf,
      newLock: () => session.locks.size + 1,
      lockName: (number) => this.#locks.get(lockOf(session, number)) ?? '',
    }
  }

  #hear(session: Session, event: EngineEvent): void {
    const names = this.#names(session)
    const isOfLock =
      event.kind === 'completion' || event.kind === 'blocking' || event.kind === 'lost'
    const of = isOfLock
      ? { lock: names.lockName(event.lock) }
      : { session: this.#sessions.get(session) ?? '' }
    const isRepeated = isOfLock && this.#isRepeated(lockOf(session, event.lock), event)
    this.#heard.push({ ...hear({ of, event, names }, eventTable), session, isRepeated })
  }

  #isRepeated(lock: Held, event: EngineEvent): boolean {
    if (event.kind === 'completion' && event.outcome === 'granted') this.#notified.delete(lock)
    if (event.kind !== 'blocking') return false
    const before = this.#notified.get(lock) ?? []
    this.#notified.set(lock, [...before, event])
    return before.some(
      ({ mode, range }) =>
        modes.indexOf(mode) >= modes.indexOf(event.mode) && isSame(range, event.range),
    )
  }
}

function lastNamed<Named>(all: ReadonlyMap<Named, string>, name: string): Named | undefined {
  return [...all.keys()].findLast((one) => all.get(one) === name)
}

function lockOf(session: Session, number: number): Held {
  const lock = session.locks.get(number)
  invariant(lock !== undefined, `session ${session.number} has no lock ${number}`)
  return lock
}
