/**
 * Wires together the tables of one engine. `engine.ts` has a diagram of the messages and calls between them.
 */

import type { Epoch, Instant, NodeId } from '@holdfast/primitives'
import { Fifo } from '@holdfast/primitives/internal'
import { CompactLocks } from '../compact/compact-locks.ts'
import { DeadlockSearch, type SearchFact } from '../deadlock/deadlock-search.ts'
import type { SearchLimits } from '../deadlock/search-limits.ts'
import { TablesGraph } from '../deadlock/tables-graph.ts'
import { Directory } from '../directory/directory.ts'
import { HolderTable } from '../holder/holder-table.ts'
import type { MasterServices } from '../master/master-services.ts'
import { MasterTable } from '../master/master-table.ts'
import type { Freed, MasterCopy, Resource } from '../master/resource.ts'
import { counterMax, erasAfter, erasToWarnOf } from '../model/fencing-tokens.ts'
import type { EngineLimits } from '../model/limits.ts'
import { internalSession } from '../model/lock-id.ts'
import type { EngineEvent, SpaceAttributes, ValueBlock } from '../model/messages.ts'
import { type Candidate, candidatesOf, directoryNode } from '../model/rendezvous.ts'
import { type ResourceKey, type Root, spaceOf } from '../model/resource-key.ts'
import { defaultAttributes } from '../model/space-attributes.ts'
import type { EngineView } from '../model/view.ts'
import type { DeadlockMessage } from '../protocol/deadlock-messages.ts'
import type { QueryMessage } from '../protocol/query-messages.ts'
import type { RouteMessage } from '../protocol/route-messages.ts'
import type { WriterRecord } from '../protocol/transfer.ts'
import { MasteredLocks } from '../queries/mastered-locks.ts'
import { Queries } from '../queries/queries.ts'
import { Reclaims } from '../reclaim/reclaims.ts'
import { Activity, type MasteryTuning } from '../remastering/activity.ts'
import { Capacity } from '../services/capacity.ts'
import { createLockTimes, type LockTimes } from '../services/lock-times.ts'
import { LongWork } from '../services/long-work.ts'
import { Proposals } from '../services/proposals.ts'
import type { EngineFact, EngineMessage } from '../services/services.ts'
import { Spaces } from '../spaces/spaces.ts'
import { CompactTakeover } from '../takeover/compact-takeover.ts'
import { CurrentTakeovers } from '../takeover/current-takeovers.ts'
import { DirectoryTakeover } from '../takeover/directory-takeover.ts'
import type { EndedAdopters } from '../takeover/ended-adopters.ts'
import { HolderTakeover } from '../takeover/holder-takeover.ts'
import { InheritedOrphans } from '../takeover/inherited-orphans.ts'
import type { LockTables } from '../takeover/lock-tables.ts'
import { MasterTakeover } from '../takeover/master-takeover.ts'
import type { MovedTrees } from '../takeover/moved-trees.ts'
import { dispatch } from './dispatch.ts'
import type { EngineOutput } from './lock-engine.ts'
import { ReservedLocks } from './reserved-locks.ts'

/** The view of an engine that has not joined a cluster yet. */
export const noView: EngineView = { epoch: 0, lastActive: 0, self: 0, members: [], notes: [] }

const noOutputs: readonly EngineOutput[] = []

interface TableOptions {
  readonly search?: Partial<SearchLimits>
  readonly mastery?: Partial<MasteryTuning>
  readonly loneLocks?: boolean
  readonly hashSeed?: number | undefined
}

/** The state of takeovers. Some of that state outlasts `open`, until a later view or message ends it. */
interface Takeovers {
  readonly current: CurrentTakeovers
  readonly master: MasterTakeover
  readonly holder: HolderTakeover
  readonly directory: DirectoryTakeover
  readonly compact: CompactTakeover
  readonly orphans: InheritedOrphans
}

/** Puts the tables of one engine together, and gives them their services. */
export class Tables implements MasterServices, LockTables {
  readonly limits: EngineLimits
  readonly capacity: Capacity
  now: Instant = 0
  view: EngineView = noView
  onOrphanEnd: ((session: number) => void) | undefined
  readonly masters: MasterTable
  readonly directory: Directory
  readonly holders: HolderTable
  readonly times: LockTimes = createLockTimes()
  readonly compact: CompactLocks
  readonly search: DeadlockSearch
  readonly spaces: Spaces
  readonly activity: Activity
  readonly locks: MasteredLocks
  readonly queries: Queries

  readonly takeover: Takeovers
  readonly reclaims: Reclaims = new Reclaims(this)
  readonly reserved: ReservedLocks = new ReservedLocks(this)
  readonly proposals: Proposals = new Proposals((notes) =>
    this.#outputs.push({ kind: 'propose', notes }),
  )
  readonly longWork: LongWork
  readonly graph: TablesGraph
  #candidates: readonly Candidate[] = []
  #outputs: EngineOutput[] = []
  /** Messages of this node to itself, oldest first. */
  readonly #ownMessages = new Fifo<EngineMessage>()
  /** Events for the engine's own session. Its locks keep lockspaces open. */
  readonly #internalEvents = new Fifo<EngineEvent>()

  constructor(limits: EngineLimits, { search, mastery, loneLocks = true, hashSeed }: TableOptions) {
    this.limits = limits
    this.capacity = new Capacity(limits.locksMax, limits.locksInMemory)
    this.activity = new Activity(mastery)
    this.longWork = new LongWork(limits.portion)
    this.masters = new MasterTable(this)
    this.directory = new Directory(this, this.masters)
    this.holders = new HolderTable(
      this,
      (key) => this.masters.masteryOf(key),
      (lock) => this.queries.onAnswered(lock),
    )
    this.compact = new CompactLocks(this, this, loneLocks, hashSeed)
    this.takeover = {
      current: new CurrentTakeovers(),
      master: new MasterTakeover(this, this.masters),
      holder: new HolderTakeover(this, this.holders),
      directory: new DirectoryTakeover(this, this.directory, this.compact),
      compact: new CompactTakeover(this),
      orphans: new InheritedOrphans(this),
    }
    this.graph = new TablesGraph(this, this.masters, this.holders.registry)
    this.search = new DeadlockSearch(this.graph, this, search)
    this.spaces = new Spaces(this)
    this.locks = new MasteredLocks(this.masters, this.compact.reader, this.reserved)
    this.queries = new Queries(this, this.locks, this.holders.calls)
    this.holders.openSession(internalSession, 'lockspaces')
  }

  emit(output: EngineOutput): void {
    this.#outputs.push(output)
  }

  setView(view: EngineView): void {
    this.view = view
    this.#candidates = candidatesOf(view)
    this.proposals.install(this.now)
    const viewsLeft = erasAfter(view)
    if (viewsLeft < erasToWarnOf) this.observe({ kind: 'tokens-end', viewsLeft })
  }

  takeOutputs(): readonly EngineOutput[] {
    if (this.#outputs.length === 0) return noOutputs
    const taken = this.#outputs
    this.#outputs = []
    return taken
  }

  // --- the view -----------------------------------------------------------------------------------------

  directoryOf(root: Root): NodeId {
    return directoryNode(root, this.#candidates)
  }

  isCandidate(node: NodeId): boolean {
    return this.#candidates.some(({ id }) => id === node)
  }

  isSuperseded(takenOver: Epoch): boolean {
    return this.takeover.current.isSuperseded(takenOver)
  }

  hasOpened(takenOver: Epoch): boolean {
    return this.takeover.current.hasOpened(takenOver)
  }

  noteRebuilt(copy: MasterCopy): void {
    const none = { conversion: undefined, value: undefined, unlock: undefined, partner: undefined }
    this.takeover.master
      .rebuiltOf(copy.resource)
      .locks.set(copy, { ...none, write: 'due', known: 0 })
  }

  noteHandedOver(resource: Resource, value: ValueBlock, writers: WriterRecord[]): void {
    this.takeover.master.rebuiltOf(resource).handedOver = { value, writers, adopted: [] }
  }

  get isOpen(): boolean {
    return this.takeover.current.isOpen
  }

  attributesOf(key: ResourceKey): SpaceAttributes {
    return this.spaces.areAllDefault ? defaultAttributes : this.spaces.attributesOf(spaceOf(key))
  }

  get movedTrees(): MovedTrees {
    return this.takeover.master.movedTrees
  }

  get endedAdopters(): EndedAdopters {
    return this.takeover.holder.endedAdopters
  }

  join(session: number, program: string): void {
    this.graph.join(session, program)
  }

  // --- what the master reports --------------------------------------------------------------------------

  watch(copy: MasterCopy): void {
    this.graph.watch(copy)
  }

  get placeholders(): MasterTable['placeholders'] {
    return this.masters.placeholders
  }

  passAgain(resource: Resource, freed: readonly Freed[]): void {
    this.masters.passes.add(resource, freed)
  }

  countVisits(calls: number): void {
    this.longWork.spend(calls)
  }

  forgetCopy(copy: MasterCopy): void {
    this.masters.copies.delete(copy)
  }

  awaitDenialAck(copy: MasterCopy): void {
    this.masters.trees.awaitDenialAck(copy)
  }

  noteUse(key: ResourceKey, by: NodeId): void {
    this.activity.count(key, by, this.now)
  }

  isUsedOnlyElsewhere(key: ResourceKey): boolean {
    return this.activity.isUsedOnlyElsewhere(key) && this.attributesOf(key).mastering !== 'hash'
  }

  onTokenIssued(counter: number): void {
    const { tokensPerView } = this.limits
    // A new view restarts recovery. So until the cooldown has passed, use half of the token reserve before
    // requesting one.
    const from = this.proposals.hasCooledDown(this.now)
      ? tokensPerView
      : (tokensPerView + counterMax) / 2
    if (counter >= from) this.proposals.renewTokens()
  }

  // --- services -----------------------------------------------------------------------------------------

  begin(job: Iterator<unknown>): void {
    this.longWork.begin(job)
  }

  later(job: Iterator<unknown>): void {
    this.longWork.add(job)
  }

  hasRoute(session: number, to?: NodeId): boolean {
    return this.reclaims.has(session, to)
  }

  send(to: NodeId, message: EngineMessage): void {
    if (to === this.view.self) this.#ownMessages.push(message)
    else this.#outputs.push({ kind: 'send', to, message })
  }

  event(session: number, event: EngineEvent): void {
    if (session === internalSession) this.#internalEvents.push(event)
    else if (this.holders.getsEvents(session)) this.#outputs.push({ kind: 'event', session, event })
  }

  observe(fact: EngineFact | SearchFact): void {
    this.#outputs.push({ kind: 'observed', fact })
  }

  /** Handles the messages of this node to itself, until none is left. */
  handleOwnMessages(): void {
    while (this.handleOwnMessage());
  }

  /** Handles one such message. Returns false when there was none. */
  handleOwnMessage(): boolean {
    const message = this.#ownMessages.take()
    const event = message === undefined ? this.#internalEvents.take() : undefined
    if (message !== undefined) this.#onOwn(message)
    else if (event !== undefined) this.spaces.onInternalEvent(event)
    return message !== undefined || event !== undefined
  }

  #onOwn(message: EngineMessage): void {
    const { self, epoch } = this.view
    if (isOf<DeadlockMessage>(message, 'deadlock-')) this.search.onMessage(self, message, this.now)
    else if (isOf<QueryMessage>(message, 'query-') || isOf<QueryMessage>(message, 'purge-'))
      this.queries.onMessage(self, message)
    else if (isOf<RouteMessage>(message, 'reclaim')) this.reclaims.onMessage(self, epoch, message)
    else dispatch(this, { from: self, epoch, message })
  }

  get rowCount(): number {
    const { holders, masters, compact, directory } = this
    const names = masters.trees.size + compact.names.size + directory.entries.size
    return holders.registry.locks.size + masters.copies.size + compact.processCopies.size + names
  }
}

function isOf<Message extends EngineMessage>(
  message: EngineMessage,
  family: string,
): message is Message {
  return message.kind.startsWith(family)
}
