import type { Membership, MembershipInput, MembershipOutput, View } from '@holdfast/membership'
import type { DurableRecord, MembershipFact } from '@holdfast/membership/internal'
import type { SimNode } from '@holdfast/simulator/internal'

/** One start of a node, and all that it has said. */
export interface Process {
  readonly node: string
  readonly incarnation: string
  readonly machine: Membership
  readonly views: View[]
  readonly activated: number[]
  readonly facts: { readonly at: number; readonly fact: MembershipFact }[]
  readonly fences: { readonly node: string; readonly incarnation: string }[]
  /** What became of the orders that operators gave to this process. */
  readonly ordered: { readonly number: number; readonly fault?: string }[]
  ended: 'evicted' | 'left' | 'halted' | 'crashed' | undefined
  endedReason: string
}

type MembershipNode = SimNode<MembershipInput, MembershipOutput, Membership>

/** A node, and what its operator says at its next start. */
export interface Host {
  readonly node: string
  readonly sim: MembershipNode
  options: HostOptions
  /** The process of the last start; `undefined` after a crash. */
  process: Process | undefined
  /** Where it can be reached. */
  address: string
  /** Where all that start from now on are told that it is. */
  listed: string
  /** Writes that a disk which hangs has not answered; `undefined` while it is well. */
  unanswered: { readonly write: number; readonly record: DurableRecord }[] | undefined
}

export interface HostOptions {
  readonly votes: number
  readonly joinAs?: 'member' | 'witness'
  readonly weight?: number
  /** The first voters that its operator names. Default: those of the world. */
  readonly genesis?: readonly string[]
  /** The other nodes that its operator names. Default: the first voters of the world. */
  readonly peers?: readonly string[]
  readonly listenMs?: number
  readonly inMemory?: boolean
}
