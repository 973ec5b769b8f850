/** Learns from the calls of the clients which sessions are one party in the deadlock search. */
import type { CallFact, WaitFact } from '../base/facts.ts'

const JOINT_PREFIX = '&'

export class JointParties {
  /** The program of each session. */
  readonly #programs = new Map<string, string>()
  readonly #joints = new Map<string, string>()

  onCall({ process, session, call }: CallFact): void {
    if (call.kind !== 'introduce' && call.kind !== 'ping') return
    const party = `${process.incarnation}/${session}`
    if (call.kind === 'introduce')
      this.#programs.set(party, `${JOINT_PREFIX}${call.name} ${call.pid}`)
    else if (call.isJoint === true) this.#joints.set(party, this.#programs.get(party) ?? party)
  }

  /** The call and its blockers, with each session under the name of its joint party. */
  join(wait: WaitFact): WaitFact {
    const rename = <Lock extends { readonly party: string }>(lock: Lock): Lock => ({
      ...lock,
      party: this.#joints.get(lock.party) ?? lock.party,
    })
    return { ...rename(wait), blockers: wait.blockers.map(rename) }
  }
}

/** True when the call waits for a granted lock of its own joint party, which is a cycle of one step. */
export function waitsForOwnProgram({ party, blockers }: WaitFact): boolean {
  return party.startsWith(JOINT_PREFIX) && blockers.some((one) => one.held && one.party === party)
}
