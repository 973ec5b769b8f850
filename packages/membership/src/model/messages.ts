import type { Epoch, Incarnation, Millis, NodeName } from '@holdfast/primitives'
import type { Ballot } from './ballot.ts'
import type { View } from './view.ts'

/**
 * The messages between membership machines. Each may be lost, repeated, reordered or late, so a handler may
 * meet the same message twice. The transport tells the sender's name and incarnation.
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
 * How long this voter's promises of support still run, by its own clock. `everyoneMs` holds for every
 * process ("restart quarantine"): a restarted voter has forgotten which processes it supported.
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
}

export type MessageBody =
  | {
      readonly kind: 'heartbeat'
      /** The number of the heartbeat, which voters echo. Only the sender knows when it sent that number. */
      readonly sequence: number
      readonly active: Epoch
      /** The sender's ballot. Present while the sender leads. */
      readonly leading?: Ballot
      /** Members that the sender does not hear. */
      readonly suspects: readonly NodeName[]
      /** The sender's lateness score: 0 when it runs on time, up to 8 when it often runs late. */
      readonly lateness: number
      /** With a store, while the sender's view is not active: its promises to the ghosts of that view. */
      readonly outstanding?: Outstanding
      /** True while the sender's requests to the store fail, or while it is behind. */
      readonly hasNoStore?: boolean
      /** Present while the sender is behind: the serial of the newest write that it has looked for in vain. */
      readonly lacked?: number
      /** With a store: the serial of the newest acknowledged write that the sender knows of. */
      readonly serial?: number
      /** The timeline on which the sender has last seen its store. */
      readonly timeline?: string
      /** After a failover of the store: the only timeline from which the sender will install its next view. */
      readonly confirmed?: string
    }
  /** The voter supports the sender of that heartbeat for `promiseMs` from now. */
  | {
      readonly kind: 'support'
      /** The start of the process that the voter supports. A later start numbers its own heartbeats. */
      readonly supported: Incarnation
      readonly echo: number
      readonly active: Epoch
      /** With a store: the time since the start of the newest acknowledged write that the sender knows of. */
      readonly writeAgeMs?: Millis
    }
  | {
      readonly kind: 'pre-vote'
      readonly ballot: Ballot
      /** True when the leader has left the sender with an open proposal. */
      readonly isUrgent?: boolean
    }
  | { readonly kind: 'pre-vote-granted'; readonly ballot: Ballot }
  | {
      readonly kind: 'prepare'
      readonly ballot: Ballot
      /**
       * A fingerprint of the options that all first voters must have in common. Present only before the
       * first view.
       */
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
      /** Members that the sender has not heard since it began to ask. */
      readonly unheard: readonly NodeName[]
      /** As in the sender's record. The view that admits the sender has a higher `founded + epoch`. */
      readonly formerEra?: number
    }
  | {
      readonly kind: 'join-answer'
      readonly outcome: 'ask-leader' | 'wait' | 'duplicate' | 'refused'
      readonly leader?: { readonly node: NodeName; readonly address: string }
      readonly reason: string
    }
  /** With a store: asks the leader of the cluster with the id `wants` for a write. */
  | { readonly kind: 'knock'; readonly wants: string }
  /** The store has acknowledged this write, which began after that process had knocked. */
  | { readonly kind: 'written'; readonly knocker: Incarnation; readonly serial: number }
  /** Tells a process outside the view that its heartbeat or its knock was heard. */
  | { readonly kind: 'heard' }
  | { readonly kind: 'leave'; readonly stage: 'leaving' | 'goodbye'; readonly permanent: boolean }
  /**
   * The notes that the sender wants in the next view. A higher number replaces the sender's earlier notes.
   */
  | { readonly kind: 'notes'; readonly number: number; readonly notes: readonly string[] }
  /** The orders that operators gave the sender, in their words. */
  | { readonly kind: 'orders'; readonly orders: readonly string[] }
  /** A leader that leaves asks this voter to lead at once. */
  | { readonly kind: 'nominate' }

/** A message between the membership machines of two nodes. */
export type MembershipMessage = Envelope & MessageBody

/** The message of one kind. */
export type MessageOf<Kind extends MessageBody['kind']> = Envelope &
  Extract<MessageBody, { readonly kind: Kind }>
