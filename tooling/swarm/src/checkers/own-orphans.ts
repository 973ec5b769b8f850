import { Records } from '../base/records.ts'
import { type Checker, Violation } from './checker.ts'

const NAME = 'own-orphans'

interface Session {
  /** The locks of its persistent requests. */
  readonly requests: Set<number>
  readonly heirs: Set<Session>
}

/** No heir repeats a request that has left an orphan, because the program would wait for that orphan. */
export function createOwnOrphans(): Checker {
  const sessions = new Records<string, Session>(() => ({ requests: new Set(), heirs: new Set() }))
  const byTicket = new Map<string | undefined, Session>()
  return {
    name: NAME,
    onCall({ process, session, call }) {
      const own = (): Session => sessions.of(`${process.incarnation}/${session}`)
      if (call.kind === 'ticket') byTicket.set(call.ticket, own())
      if (call.kind === 'continue') byTicket.get(call.ticket)?.heirs.add(own())
      if (call.kind === 'request' && call.persistent === true) own().requests.add(call.lock)
    },
    onTables({ tables }) {
      for (const { process, copies } of tables) {
        for (const { session, lock, resource } of copies.filter(({ stays }) => stays)) {
          const { heirs } = sessions.of(`${process.incarnation}/${session}`)
          if (![...heirs].some(({ requests }) => requests.has(lock))) continue
          const orphan = `${process.node}/${session}#${lock} on ${resource}`
          throw new Violation(NAME, `${orphan} is an orphan, and an heir has asked for it again`)
        }
      }
    },
  }
}
