import type { Epoch } from '@holdfast/primitives'
import { ShardedMap } from '@holdfast/primitives/internal'
import { type CompactLock, counterOf, type SharedFields } from '../model/compact-lock.ts'
import { eraOf } from '../model/fencing-tokens.ts'
import { hashOfName } from '../model/resource-key.ts'
import type { EngineView } from '../model/view.ts'

/** Bounds the cache of shared objects. Otherwise lockspaces that are used once would leak memory. */
const COMMONS_MAX = 4_096

/** Larger numbers would be objects on the heap. */
const HASH_SHIFT = 2

type Names = ShardedMap<number | string, CompactLock>

/** All compact locks of one node, by resource name. Each session also indexes its own. */
export class CompactTable {
  /** Only the table changes it. */
  size = 0
  /**
   * By lockspace, and then by the hash of the name, because V8 would internalize each new name that it looks up.
   * If another name has that hash, the name itself is the key.
   */
  readonly #spaces = new Map<string, Names>()
  /** How many names are their own key. */
  #collisions = 0
  readonly #seed: number
  /** The newest takeover by which this node has mastered one of these names. */
  newestTakeover: Epoch = 0
  readonly #commons = new Map<string, SharedFields>()
  /** The most recently used shared object, which most names need again. */
  #common: SharedFields | undefined

  constructor(seed = 0) {
    this.#seed = seed
  }

  get(space: string, name: string): CompactLock | undefined {
    const names = this.#spaces.get(space)
    const found = names?.get(hashOfName(name, this.#seed) >>> HASH_SHIFT)
    if (found?.name === name) return found
    return this.#collisions === 0 ? undefined : names?.get(name)
  }

  /** Adds a name, or replaces its present object. */
  put(compact: CompactLock): void {
    const { space, takenOver } = compact.common
    let names = this.#spaces.get(space)
    if (names === undefined) {
      names = new ShardedMap()
      this.#spaces.set(space, names)
    }
    const key = this.#keyIn(names, compact.name)
    const { size } = names
    names.set(key, compact)
    this.size += names.size - size
    if (typeof key === 'string') this.#collisions += names.size - size
    this.newestTakeover = Math.max(this.newestTakeover, takenOver)
  }

  remove({ name, common: { space } }: CompactLock): void {
    const names = this.#spaces.get(space)
    if (names === undefined) return
    const key = this.#keyIn(names, name)
    if (!names.delete(key)) return
    this.size -= 1
    if (typeof key === 'string') this.#collisions -= 1
    if (names.size === 0) this.#spaces.delete(space)
  }

  /** The key that the name has, or would get. It keeps its key when the other name of that hash is gone. */
  #keyIn(names: Names, name: string): number | string {
    const hash = hashOfName(name, this.#seed) >>> HASH_SHIFT
    const found = names.get(hash)
    if (found !== undefined) return found.name === name ? hash : name
    return this.#collisions > 0 && names.has(name) ? name : hash
  }

  /** Gives the lock the next token of its name. Returns the counter of the token. */
  issueToken(view: EngineView, compact: CompactLock): number {
    const era = eraOf(view)
    compact.counter = counterOf(view, compact) + 1
    if (compact.common.era !== era) compact.common = this.share({ ...compact.common, era })
    return compact.counter
  }

  /** Interns `common`: returns the one shared object with these fields. */
  share(common: SharedFields): SharedFields {
    const { space, era, takenOver, entryAt, label } = common
    const last = this.#common
    const isLast =
      last?.space === space &&
      last.entryAt === entryAt &&
      last.era === era &&
      last.label === label &&
      last.takenOver === takenOver
    if (last !== undefined && isLast) return last
    const key = `${era}/${takenOver}/${entryAt}/${space.length}/${space}${label ?? ''}`
    const shared = this.#commons.get(key) ?? common
    if (this.#commons.size >= COMMONS_MAX) this.forgetShared()
    this.#commons.set(key, shared)
    this.#common = shared
    return shared
  }

  /** Call this for each new view, because few names will want the objects of the views before it. */
  forgetShared(): void {
    this.#commons.clear()
  }

  /** Tolerates concurrent changes. A lock that exists throughout is yielded exactly once. */
  *[Symbol.iterator](): Generator<CompactLock, void> {
    for (const names of [...this.#spaces.values()]) yield* names.values()
  }
}
