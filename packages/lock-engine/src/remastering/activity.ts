/**
 * Dynamic remastering: decides which of this node's resource trees should move to another master.
 *
 * Operations are counted per tree and node, decaying by 7/8 every 8 s, so n operations per period converge to
 * a count of 8 n. At the end of a period a tree moves to the busiest other node (count times weight) if one
 * of these holds:
 *
 *     sole      that node has all locks of the tree, and its count is above twice this node's + 16
 *     busier    its count is above 1.13 times this node's, times (weight of this / weight of that), + 80
 *
 * So a node of twice the weight needs little more than half the activity. The added constants prevent
 * flapping: of two equally active nodes, one would have to lead by six standard deviations.
 *
 * These moves need a new view, so they are slow and rare. A tree without locks has a faster path: after 32
 * consecutive operations by one other node, the master retires it immediately (`isUsedOnlyElsewhere`), and
 * that node becomes master as its first user. The extra messages are few compared with those 32, even if two
 * nodes alternate.
 *
 * High-throughput clients send calls straight to a name's directory node. So that node gets an idle tree
 * after 4 consecutive operations, and a tree that is never idle after 64, without waiting for the period to
 * end.
 *
 * Counting is O(1), and allocates nothing once a node is known to use a tree. A tree that only this node uses
 * has no counts, and an unused tree loses them.
 */
import { earliestOf, type Instant, type Millis, type NodeId } from '@holdfast/primitives'
import { type Candidate, candidatesOf, directoryNode } from '../model/rendezvous.ts'
import type { ResourceKey } from '../model/resource-key.ts'
import type { EngineView } from '../model/view.ts'
import { type Move, moveIn, noteOf } from './move.ts'

/** How many locks there are in a tree, and who holds them. */
export interface Interest {
  readonly locks: number
  /** The node that holds all of them, if there is one. */
  readonly soleHolder: NodeId | undefined
}

/** Returns nothing for a tree that this node does not master, or has not opened. */
type InterestIn = (root: ResourceKey, locksMax: number) => Interest | undefined

/** Tuning for dynamic remastering. The defaults are those of VMS, where known. */
export interface MasteryTuning {
  /** The length of a period, ms. Older operations count 7/8 as much in each period. Default 8,000. */
  readonly periodMs: Millis
  /** Cooldown: the minimum time that a tree stays with its new master, ms. Default 30,000. */
  readonly restMs: Millis
  /** How many trees one node gives away in a period. Default 100. */
  readonly movesMax: number
  /** A tree with more locks does not move. Default 10,000. */
  readonly locksMax: number
}

const defaultTuning: MasteryTuning = {
  periodMs: 8_000,
  restMs: 30_000,
  movesMax: 100,
  locksMax: 10_000,
}

const decay = 7 / 8
/** A lower count is dropped. */
const countMin = 0.5
/** A tree is forgotten after so many periods without use. Then 1 % of its counts would be left. */
const unusedPeriodsMax = 32
const soleMargin = 2
const soleLead = 16
const busierMargin = 1.13
const busierLead = 80
const streakMin = 32
const streakOfDirectory = { idle: 4, busy: 64 }
/** The pause between two proposals for the directory nodes, ms. */
const earlyPauseMs = 1_000

/** An object, so that raising the count allocates nothing. */
interface Use {
  readonly node: NodeId
  count: number
}

interface Tree {
  readonly key: ResourceKey
  readonly uses: Map<NodeId, Use>
  /** The period in which counting began. */
  readonly since: number
  period: number
  /** The last period in which another node used it. */
  touched: number
  /** The node of the newest operation, and how many it has made in a row. */
  lastUser: NodeId
  streak: number
}

export class Activity {
  readonly #tuning: MasteryTuning
  /** Trees that other nodes use. The longest unused come first. */
  readonly #trees = new Map<ResourceKey, Tree>()
  /** Trees that other nodes used in this period. */
  readonly #touched = new Set<Tree>()
  /** Recently moved trees, and when their cooldown ends. Earliest first. */
  readonly #cooldowns = new Map<ResourceKey, Instant>()
  #weights: ReadonlyMap<NodeId, number> = new Map()
  #candidates: readonly Candidate[] = []
  /** Busy trees that only their directory nodes use, and when they may be proposed. */
  readonly #early = new Set<Tree>()
  #earlyAt: Instant = 0
  #self: NodeId = 0
  #isLeaving = false
  #period = 1
  #periodEnds: Instant | undefined
  #hasProposed = false

  constructor(tuning: Partial<MasteryTuning> = {}) {
    this.#tuning = { ...defaultTuning, ...tuning }
  }

  /** Notes which nodes can be masters, and which trees the view moves. */
  install(view: EngineView, now: Instant): void {
    const { self, members, notes } = view
    this.#self = self
    this.#candidates = candidatesOf(view)
    this.#weights = new Map(this.#candidates.map(({ id, weight }) => [id, weight]))
    this.#isLeaving = members.some(({ id, eligible }) => id === self && !eligible)
    this.#expireCooldowns(now)
    for (const move of notes.map(moveIn)) {
      if (move === undefined) continue
      this.forget(move.key)
      this.#cooldowns.delete(move.key)
      this.#cooldowns.set(move.key, now + this.#tuning.restMs)
    }
  }

  /** A node has used a tree that this node masters. */
  count(root: ResourceKey, node: NodeId, now: Instant): void {
    const known = this.#trees.get(root)
    if (known === undefined && node === this.#self) return
    const tree = known ?? this.#begin(root, now)
    if (tree.period !== this.#period) this.#bringUpToDate(tree)
    const use = tree.uses.get(node)
    if (use === undefined) tree.uses.set(node, { node, count: 1 })
    else use.count += 1
    tree.streak = node === tree.lastUser ? tree.streak + 1 : 1
    tree.lastUser = node
    if (tree.streak % streakOfDirectory.busy === 0 && this.#isUsedByDirectory(tree)) {
      this.#early.add(tree)
      this.#earlyAt = Math.max(this.#earlyAt, now)
    }
    if (node === this.#self || tree.touched === this.#period) return
    tree.touched = this.#period
    this.#touched.add(tree)
  }

  /** True when one other node, which may be a master, has made all recent operations. A lighter node needs more of them. */
  isUsedOnlyElsewhere(root: ResourceKey): boolean {
    const tree = this.#trees.get(root)
    if (tree === undefined || tree.lastUser === this.#self) return false
    if (tree.streak >= streakOfDirectory.idle && this.#isUsedByDirectory(tree)) return true
    const [own, other] = [this.#self, tree.lastUser].map((node) => this.#weights.get(node))
    if (other === undefined || tree.streak < streakMin) return false
    return tree.streak * other >= streakMin * (own ?? 0)
  }

  #isUsedByDirectory({ key, lastUser }: Tree): boolean {
    return lastUser !== this.#self && directoryNode(key, this.#candidates) === lastUser
  }

  /** Call when the node has retired a tree. Otherwise names that are used once would leak memory. */
  forget(root: ResourceKey): void {
    const tree = this.#trees.size > 0 ? this.#trees.get(root) : undefined
    if (tree === undefined) return
    this.#trees.delete(root)
    this.#touched.delete(tree)
    this.#early.delete(tree)
  }

  #begin(key: ResourceKey, now: Instant): Tree {
    const period = this.#period
    const tree: Tree = {
      key,
      uses: new Map(),
      since: period,
      period,
      touched: 0,
      lastUser: 0,
      streak: 0,
    }
    this.#trees.set(key, tree)
    this.#periodEnds ??= now + this.#tuning.periodMs
    return tree
  }

  #bringUpToDate(tree: Tree): void {
    // The first period was not counted to its full length, and perhaps without this node's operations.
    let factor = tree.period === tree.since ? 0 : 1
    for (let period = tree.period; period < this.#period; period += 1) factor *= decay
    for (const use of tree.uses.values()) {
      use.count *= factor
      if (use.count < countMin) tree.uses.delete(use.node)
    }
    tree.period = this.#period
    this.#trees.delete(tree.key)
    this.#trees.set(tree.key, tree)
  }

  /** When `propose` has something to do. Never, while only this node uses its trees. */
  deadline(): Instant | undefined {
    return earliestOf(this.#periodEnds, this.#early.size > 0 ? this.#earlyAt : undefined)
  }

  /**
   * The remastering notes to propose for the next view, replacing all earlier ones; `undefined` if nothing
   * has changed.
   */
  notes(now: Instant, interest: InterestIn): readonly string[] | undefined {
    const isPeriodOver = now >= (this.#periodEnds ?? Number.POSITIVE_INFINITY)
    const moves = isPeriodOver ? this.propose(now, interest) : this.#earlyMoves(now, interest)
    if (moves.length === 0 && !(isPeriodOver && this.#hasProposed)) return undefined
    this.#hasProposed = moves.length > 0
    return moves.map(noteOf)
  }

  #earlyMoves(now: Instant, interest: InterestIn): readonly Move[] {
    if (this.#early.size === 0 || now < this.#earlyAt) return []
    const { movesMax, locksMax } = this.#tuning
    this.#expireCooldowns(now)
    const trees = this.#isLeaving ? [] : [...this.#early].slice(0, movesMax)
    this.#early.clear()
    this.#earlyAt = now + earlyPauseMs
    return trees.flatMap((tree) => {
      const { key, lastUser: to } = tree
      const isDue = !this.#cooldowns.has(key) && this.#isUsedByDirectory(tree)
      const found = isDue ? interest(key, locksMax) : undefined
      return found?.soleHolder === to ? [{ key, from: this.#self, to }] : []
    })
  }

  /** Call this at the end of a period. Returns the trees that should move, up to `movesMax`. */
  propose(now: Instant, interest: InterestIn): readonly Move[] {
    if (this.#periodEnds === undefined || now < this.#periodEnds) return []
    this.#expireCooldowns(now)
    const moves = this.#isLeaving ? [] : this.#moves(interest)
    const { periodMs } = this.#tuning
    this.#period += 1 + Math.floor((now - this.#periodEnds) / periodMs)
    this.#touched.clear()
    this.#forgetUnused()
    this.#periodEnds = this.#trees.size === 0 ? undefined : now + periodMs
    return moves
  }

  #moves(interest: InterestIn): readonly Move[] {
    const moves: Move[] = []
    for (const tree of this.#touched) {
      if (moves.length >= this.#tuning.movesMax) break
      const to = this.#mayMove(tree) ? this.#betterMaster(tree, interest) : undefined
      if (to !== undefined) moves.push({ key: tree.key, from: this.#self, to })
    }
    return moves
  }

  #mayMove(tree: Tree): boolean {
    return tree.since < this.#period && !this.#cooldowns.has(tree.key)
  }

  #betterMaster(tree: Tree, interest: InterestIn): NodeId | undefined {
    const busiest = this.#busiestOther(tree)
    if (busiest === undefined) return undefined
    const { node, count } = busiest
    const own = tree.uses.get(this.#self)?.count ?? 0
    const ownWeight = this.#weights.get(this.#self) ?? 0
    const share = ownWeight / (this.#weights.get(node) ?? 1)
    const isBusier = count > busierMargin * own * share + busierLead
    const maySuffice = count > soleMargin * own + soleLead
    if (!isBusier && !maySuffice) return undefined
    const { locksMax } = this.#tuning
    const found = interest(tree.key, locksMax)
    if (found === undefined || found.locks > locksMax) return undefined
    return isBusier || found.soleHolder === node ? node : undefined
  }

  #busiestOther(tree: Tree): Use | undefined {
    let busiest: Use | undefined
    let most = 0
    for (const use of tree.uses.values()) {
      const weight = use.node === this.#self ? 0 : (this.#weights.get(use.node) ?? 0)
      if (use.count * weight <= most) continue
      busiest = use
      most = use.count * weight
    }
    return busiest
  }

  #expireCooldowns(now: Instant): void {
    for (const [key, until] of this.#cooldowns) {
      if (until > now) return
      this.#cooldowns.delete(key)
    }
  }

  #forgetUnused(): void {
    for (const tree of this.#trees.values()) {
      if (this.#period - tree.period <= unusedPeriodsMax) return
      this.#trees.delete(tree.key)
    }
  }
}
