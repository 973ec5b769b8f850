import type { Incarnation, Instant } from '@holdfast/primitives'
import { DefaultMap } from '../base/default-map.ts'
import type { AuthorityFact, EventFact } from '../base/facts.ts'
import { type Checker, Violation } from './checker.ts'

const NAME = 'authority'

interface ProcessRecord {
  mayContinueUntil: Instant
  /** Sessions that have had `opened` and not yet `closed`. */
  readonly open: Set<number>
  /** Sessions that were closed in this turn. Events for them may still follow in the same turn. */
  readonly closed: Set<number>
  /** Sessions that were open when the lease ended. The node must close them in the same turn. */
  orphans: readonly number[]
  lostAt: Instant
  acted: boolean
}

/**
 * A node whose lease has ended grants nothing, and closes its sessions in the turn in which it notices. Remote
 * clients also have a deadline of their own; embedded clients rely on this rule alone.
 */
export function createAuthority(): Checker {
  const processes = new DefaultMap<Incarnation, ProcessRecord>(() => ({
    mayContinueUntil: 0,
    open: new Set(),
    closed: new Set(),
    orphans: [],
    lostAt: 0,
    acted: false,
  }))
  return {
    name: NAME,
    onPower(fact: AuthorityFact) {
      const record = processes.of(fact.process.incarnation)
      const orphan = record.orphans.find((session) => record.open.has(session))
      if (orphan !== undefined && fact.at > record.lostAt) {
        throw new Violation(NAME, `${fact.process.node} kept session ${orphan} without authority`)
      }
      const mayAct = fact.mayContinueUntil > fact.at
      // The rest of this turn may still close sessions, so the next fact checks them again.
      if (record.acted && !mayAct) {
        record.orphans = [...record.open]
        record.lostAt = fact.at
      } else if (fact.at > record.lostAt) record.orphans = []
      record.acted = mayAct
      record.mayContinueUntil = fact.mayContinueUntil
    },
    onEvent({ at, process, session, event }: EventFact) {
      const record = processes.of(process.incarnation)
      if (event.kind === 'opened' && !record.closed.has(session)) record.open.add(session)
      else if (event.kind === 'closed') record.open.delete(session)
      else if (event.kind === 'completion' && event.outcome === 'granted') {
        // A grant from earlier in the turn that ended the authority also leaves the node in this turn.
        if (at < record.mayContinueUntil || at === record.lostAt) return
        throw new Violation(
          NAME,
          `${process.node} granted a lock ${at - record.mayContinueUntil} ms after its lease`,
        )
      }
    },
    onCall({ process, session, call }) {
      if (call.kind !== 'close') return
      const record = processes.of(process.incarnation)
      record.open.delete(session)
      record.closed.add(session)
    },
    onEnd: ({ process }) => void processes.delete(process.incarnation),
  }
}
