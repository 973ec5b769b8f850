/** Diagnoses why a node cannot grant locks, and suggests a remedy. */

import type { Membership, MembershipStatus } from '@holdfast/membership'
import type { QuorumReport, StoreStatus } from '@holdfast/membership/internal'
import type { Instant, NodeName } from '@holdfast/primitives'
import type { MissingReport, NodeStatus, Trouble } from '@holdfast/session/internal'

export interface Situation {
  readonly self: NodeName
  readonly state: NodeStatus['state']
  readonly quorum: QuorumReport
  readonly membership: MembershipStatus
  readonly missing: readonly MissingReport[]
  readonly storeName: string
  readonly unreachable: Trouble | undefined
}

export function troubleOf(situation: Situation): Trouble | undefined {
  const { self, state, quorum, membership, unreachable } = situation
  if (state === 'member') return undefined
  if (state === 'leaving') return whileLeaving(situation)
  if (unreachable !== undefined) return { why: unreachable.why, help: unreachable.help }
  if (membership.store !== undefined) return onStore(situation, membership.store)
  if (membership.isDiskHung) {
    return {
      why: `the disk of ${self} does not answer`,
      help: 'repair the disk, or replace the node',
    }
  }
  if (membership.epoch === 0) return beforeFirstView(situation)
  if (!quorum.isQuorate) return withoutQuorum(situation)
  if (state === 'witness') return undefined
  const sameNameMember = membership.members.find(({ node, isSelf }) => node === self && !isSelf)
  if (
    state === 'joining' &&
    sameNameMember &&
    situation.missing.every(({ node }) => node === self)
  ) {
    return nameInUse(situation, sameNameMember.address)
  }
  if (state === 'joining' && situation.missing.length > 0) return notAdmitted(situation)
  const why = `${self} hears a quorum and waits for its support`
  return { why, help: 'wait: this takes a few seconds' }
}

function whileLeaving({ self, membership }: Situation): Trouble {
  return membership.members.length === 1
    ? { why: `${self} is stopping`, help: 'start it again' }
    : { why: `${self} is leaving the cluster`, help: 'use another node' }
}

/**
 * Two processes cannot listen on one address, so a member with this node's name and address is its dead
 * predecessor.
 */
function nameInUse({ self, membership }: Situation, address: string): Trouble {
  if (address === membership.self.address) {
    return {
      why: `${self} has started again, and waits until the locks of its earlier process have run out`,
      help: 'wait: this takes a few seconds',
    }
  }
  return {
    why: `another process is a member under the name ${self}, at ${address}`,
    help: 'wait a few seconds if that one has just died; otherwise give this node another name',
  }
}

function onStore(
  situation: Situation,
  { failure, wait, writeAgeMs, outageMs }: StoreStatus,
): Trouble {
  const { self, state, quorum, membership, storeName } = situation
  if (failure !== undefined) {
    return {
      why: `${self} cannot use ${storeName}: ${failure}`,
      help: 'repair the store, or the connection to it',
    }
  }
  if (state === 'joining' && wait !== undefined) return beforeEntry(situation, wait)
  const sameNameMember = membership.members.find(({ node, isSelf }) => node === self && !isSelf)
  if (state === 'joining' && sameNameMember) return nameInUse(situation, sameNameMember.address)
  if (state === 'joining') {
    return {
      why: `${self} at ${membership.self.address} has asked for admission, and waits for the members`,
      help: 'if this lasts, let all nodes reach each other; --host or listen.host sets the address of a node',
    }
  }
  if (!quorum.isQuorate) {
    return {
      why: `${self} hears too few members; it misses ${listed(situation.missing.slice(0, NAMED_MAX))}`,
      help: 'wait: this takes a few seconds',
    }
  }
  const isOld = (writeAgeMs ?? 0) >= outageMs
  const why = isOld
    ? `no member has written to ${storeName} for too long`
    : `${self} waits for the support of the members`
  return {
    why,
    help: isOld ? 'repair the store, or the connection to it' : 'wait: this takes a few seconds',
  }
}

function beforeEntry(
  { self, storeName }: Situation,
  { nodes, remainingMs, isCopy, mayLackWrites }: NonNullable<StoreStatus['wait']>,
): Trouble {
  const seconds = `${Math.ceil(remainingMs / 1_000)} s`
  if (mayLackWrites === true && (isCopy !== true || nodes.length === 0)) {
    return {
      why: `${storeName} has failed over or moved, and may lack nodes whose locks still hold`,
      help: `wait: ${self} takes over in ${seconds}, unless a member writes to the store; if all are dead, holdfast declare-dead ends the wait`,
    }
  }
  if (nodes.length === 0) {
    return {
      why: `${self} has found no cluster in ${storeName}`,
      help: `wait: it begins one in ${seconds}`,
    }
  }
  const named = listed(nodes.slice(0, NAMED_MAX).map((node) => ({ node })))
  const all = nodes.length > NAMED_MAX ? `${named} and others` : named
  if (isCopy === true) {
    return {
      why: `${storeName} looks like a copy: its record names ${all}, whose writes do not arrive there`,
      help: `wait: ${self} bootstraps its own cluster in ${seconds}; to join them, give it their store`,
    }
  }
  return {
    why: `${self} has no answer from ${all}, whose locks may still hold`,
    help: `wait: ${self} takes over in ${seconds}, unless a member writes to the store; if all are dead, holdfast declare-dead ends the wait`,
  }
}

/**
 * Explains to clients that a store outage is about to end the node's lease, and with it their locks.
 * `undefined` otherwise.
 */
export function storeOutageReason(
  membership: Membership,
  storeName: string,
  now: Instant,
): string | undefined {
  const { view, timing } = membership
  if (view?.store === undefined || membership.leaseRemaining(now) > timing.promiseMs / 2)
    return undefined
  const { failure, writeAgeMs = 0, outageMs = 0 } = membership.status(now).store ?? {}
  if (failure !== undefined) return `the node cannot use ${storeName}: ${failure}`
  const isOld = writeAgeMs + timing.promiseMs >= outageMs
  return isOld ? `no member has written to ${storeName} for too long` : undefined
}

const NAMED_MAX = 12

const BOOTSTRAP_HELP =
  'a new cluster needs the same --peers on all first voters, and --join on none'

function beforeFirstView({ self, quorum, missing, membership }: Situation): Trouble {
  if (membership.awaitsInit) {
    return {
      why: `${self} knows no cluster, and has no peers to ask`,
      help: `if its cluster exists, start ${self} with --join and --peers; to create a new one, run holdfast init once`,
    }
  }
  const names = listed(missing)
  if (!quorum.voters.some(({ node }) => node === self)) {
    const wish = `${self} wants to join a cluster`
    return missing.length === 0
      ? { why: `${wish}, and its peers know no cluster either`, help: BOOTSTRAP_HELP }
      : {
          why: `${wish}, and no member has answered`,
          help: `make sure that ${names} runs and can be reached`,
        }
  }
  if (missing.length === 0) {
    const why = `${self} has heard from all initial voters and waits for the first view`
    return {
      why,
      help: `wait until all of them have run for 11 s, which --quick-start spares a test; ${BOOTSTRAP_HELP}`,
    }
  }
  return {
    why: `a new cluster begins when all of its first voters are there, and ${self} misses ${names}`,
    help: `start ${names}; if the cluster exists already, start ${self} with --join`,
  }
}

function withoutQuorum({ self, quorum, missing }: Situation): Trouble {
  const { votesHeard, votesTotal, votesNeeded } = quorum
  const voters = missing.filter(({ votes }) => votes > 0)
  const wiped = quorum.voters.filter(({ hasOtherDisk }) => hasOtherDisk)
  const disks = wiped.length === 0 ? '' : `; the new data folder of ${listed(wiped)} has no vote`
  return {
    why: `${self} hears ${votesHeard} of ${votesTotal} votes, and ${votesNeeded} are needed; it misses ${listed(voters)}${disks}`,
    help: `start ${listed(voters, 'or')} again with the same data folder, or repair the network; holdfast force-new-cluster is for disks that are lost for good`,
  }
}

function notAdmitted({ self, missing }: Situation): Trouble {
  return {
    why: `${self} has asked for admission, and waits for ${listed(missing)}`,
    help: `make sure that ${self} and ${listed(missing)} can reach each other`,
  }
}

/** `n2`, `n2 and n3`, `n2, n3 and n4`. */
function listed(nodes: readonly { readonly node: NodeName }[], word = 'and'): string {
  const names = nodes.map(({ node }) => node)
  const last = names.at(-1) ?? 'nobody'
  return names.length < 2 ? last : `${names.slice(0, -1).join(', ')} ${word} ${last}`
}
