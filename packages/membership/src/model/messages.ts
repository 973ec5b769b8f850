/** The messages of the membership protocol. */
import type { Epoch, Incarnation, Millis, NodeName } from '@holdfast/primitives'
import type { Ballot } from './ballot.ts'
import type { View } from './view.ts'

/**
 * The header of all membership messages. Messages may be lost, duplicated, reordered or delayed, so a handler
 * may see one twice. The transport supplies the sender's name and incarnation.
 */
export interface Envelope {
  readonly cluster: string
  /** Absent while the sender belongs to no cluster yet. */
  readonly clusterId?: string
  /** The epoch of the sender's newest view; 0 before the first. */
  readonly epoch: Epoch
  readonly address: string
  /** The identity of the sender's disk; absent for a node without one. */
  readonly storageId?: string
  /** With `storageId`: the nonce of the last poll that the sender has received, or 0. */
  readonly polled?: number
}

export interface Destination {
  readonly node: NodeName
  readonly address: string
}

/** A view that a voter has accepted for the epoch after its own, with the ballot of its proposal. */
export interface AcceptedView {
  readonly ballot: Ballot
  readonly view: View
}

/**
 * The remaining time of this voter's lease grants, on its own clock. `everyoneMs` applies to every process
 * ("restart quarantine"): a restarted voter has forgotten to whom it granted leases.
 */
export interface Outstanding {
  readonly everyoneMs: Millis
  readonly members: readonly {
    readonly node: NodeName
    readonly incarnation: Incarnation
    readonly ms: Millis
  }[]
}

/** The properties of a process that go into the first view. */
export interface Introduction {
  readonly role: 'member' | 'witness'
  readonly votes: number
  readonly weight: number
  readonly speaks: number
  readonly data?: string
}

export type MessageBody =
  | {
      readonly kind: 'heartbeat'
      /** The number of the heartbeat, which voters echo. Only the sender knows when it sent that number. */
      readonly sequence: number
      readonly active: Epoch
      /** The sender's ballot. Present while the sender leads. */
      readonly leading?: Ballot
      /** The nonce of the leader's open poll of the next voters. */
      readonly poll?: number
      /** Members that the sender suspects. */
      readonly suspects: readonly NodeName[]
      /** The sender's lateness score: 0 when it runs on time, up to 8 when it often runs late. */
      readonly lateness: number
      /**
       * With a store, while the sender's view is not active: its lease grants to that view's evicted members
       * (ghosts).
       */
      readonly outstanding?: Outstanding
      /** The sender's data, while its view has other data. */
      readonly data?: string
      /** True while the sender may withhold its acknowledgement of a view: see `departure.ts`. */
      readonly isHandingOver?: boolean
      /** True while the sender's store requests fail, or its store lacks the latest write. */
      readonly hasNoStore?: boolean
      /**
       * Present while the sender's store is behind: the sequence number of the latest write that it failed to
       * find.
       */
      readonly lacked?: number
      /** With a store: the sequence number of the latest acknowledged write known to the sender. */
      readonly serial?: number
      /** The timeline on which the sender has last seen its store. */
      readonly timeline?: string
      /** After a failover of the store: the only timeline from which the sender will install its next view. */
      readonly confirmed?: string
    }
  /** A lease grant to the sender of that heartbeat, for `promiseMs` from now. */
  | {
      readonly kind: 'support'
      /** The incarnation that gets the grant. Each incarnation numbers its own heartbeats. */
      readonly supported: Incarnation
      readonly echo: number
      readonly active: Epoch
      /** With a store: the time since the start of the newest acknowledged write that the sender knows of. */
      readonly writeAgeMs?: Millis
    }
  | {
      readonly kind: 'pre-vote'
      readonly ballot: Ballot
      /** True when the sender has accepted a proposal and not learned its outcome. */
      readonly isUrgent?: boolean
    }
  | { readonly kind: 'pre-vote-granted'; readonly ballot: Ballot }
  | {
      readonly kind: 'prepare'
      readonly ballot: Ballot
      /** A fingerprint of the options that all initial voters must share. Present only during bootstrap. */
      readonly founding?: string
    }
  | {
      readonly kind: 'promise'
      readonly ballot: Ballot
      readonly accepted?: AcceptedView
      readonly outstanding: Outstanding
      readonly introduction: Introduction
    }
  | { readonly kind: 'propose'; readonly ballot: Ballot; readonly view: View }
  | { readonly kind: 'accepted'; readonly ballot: Ballot; readonly outstanding: Outstanding }
  /** The voter has promised a higher ballot. */
  | { readonly kind: 'preempted'; readonly promised: Ballot }
  /** A decided view. For voters it is also a `prepare` with the same ballot for the next epoch. */
  | { readonly kind: 'commit'; readonly ballot: Ballot; readonly view: View }
  | { readonly kind: 'installed'; readonly installed: Epoch }
  | { readonly kind: 'activate'; readonly active: Epoch }
  /** A decided view, for a node with an older one. */
  | { readonly kind: 'view'; readonly view: View; readonly active: Epoch }
  /** The sender has an older view than the receiver, and asks for the newer one. */
  | { readonly kind: 'behind' }
  | {
      readonly kind: 'join'
      readonly role: 'member' | 'witness'
      readonly votes: number
      readonly weight: number
      /** The newest version of the protocol that the sender speaks. */
      readonly speaks: number
      /** Members from which the sender has received nothing since it began to join. */
      readonly unheard: readonly NodeName[]
      /** As in the sender's record. The view that admits the sender has a higher `founded + epoch`. */
      readonly formerEra?: number
      readonly data?: string
    }
  | {
      readonly kind: 'join-answer'
      readonly outcome: 'ask-leader' | 'wait' | 'duplicate' | 'refused'
      readonly leader?: { readonly node: NodeName; readonly address: string }
      readonly reason: string
    }
  /**
   * With a store: a write visibility probe. Requests a write from the leader of the cluster with the id
   * `wants`.
   */
  | { readonly kind: 'knock'; readonly wants: string }
  /** The reply to a probe: the store has acknowledged this write, which began after that process's probe. */
  | { readonly kind: 'written'; readonly knocker: Incarnation; readonly serial: number }
  /** Acknowledges a heartbeat or probe from a process outside the view. */
  | { readonly kind: 'heard' }
  /** With a store: the sender has stopped for good, without a hand-over. Its clients' leases may still run. */
  | { readonly kind: 'exited'; readonly hadClients?: boolean }
  | { readonly kind: 'leave'; readonly stage: 'leaving' | 'goodbye'; readonly permanent: boolean }
  /**
   * The notes that the sender wants in the next view. A higher number replaces the sender's earlier notes.
   */
  | { readonly kind: 'notes'; readonly number: number; readonly notes: readonly string[] }
  /** The admin commands pending at the sender, unparsed. */
  | { readonly kind: 'orders'; readonly orders: readonly string[] }
  /** Leadership transfer: a leaving leader asks this voter to campaign at once. */
  | { readonly kind: 'nominate' }

/** A message between the membership state machines of two nodes. */
export type MembershipMessage = Envelope & MessageBody

/** The message of one kind. */
export type MessageOf<Kind extends MessageBody['kind']> = Envelope &
  Extract<MessageBody, { readonly kind: Kind }>
