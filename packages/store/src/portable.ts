/** Lets a worker thread open its own copy of a built-in store, whose functions cannot be sent to it. */
import type { Store } from './store.ts'

/** The cloneable settings of a store. They may contain a password. */
export type StoreSpec =
  | { readonly kind: 'etcd'; readonly url: string }
  | { readonly kind: 'kubernetes'; readonly settings: Readonly<Record<string, string>> }
  | { readonly kind: 'sqlite'; readonly path: string }
  | {
      readonly kind: 'postgres'
      readonly table: string
      /** The options of a pool. */
      readonly options: object
      /** True when the password is a function. */
      readonly asksPassword: boolean
      /** The environment variables of the driver. */
      readonly env: NodeJS.ProcessEnv
      /** True when the pool prepares each connection. What that does is known after the program's own `check`. */
      readonly hasHooks?: boolean
      /** SQL that has the same effect on a connection, as far as it matters to the store. */
      readonly setup?: string | undefined
    }

/** What a thread needs to open its copy of a store. */
export interface Portable {
  /** The current settings, or why no copy would behave like this store. */
  spec(): Promise<StoreSpec | string>
  password?(parameters: object): unknown
  /**
   * Settings that are good enough to write a proof of death during `process.exit()`,
   * when the program runs no more callbacks. Such a proof is true in any table.
   */
  exitSpec(): StoreSpec | undefined
}

interface Mark extends Portable {
  readonly original: Store
  /** Lets `place` return what the copy has found. */
  notePlace(place: string): void
}

/** A program may have two copies of this package. */
const MARK = Symbol.for('holdfast.store.portable.1')

const OWNER = Symbol.for('holdfast.store.owner.1')

/** Marks a built-in store as one that a thread may copy. */
export function portable(store: Store, how: Portable): Store {
  let noted: string | undefined
  const original = { ...store, ...(store.place && { place: () => store.place?.() ?? noted }) }
  if (store.swapRows) Reflect.set(store.swapRows, OWNER, store)
  const notePlace = (place: string): void => {
    noted = place
  }
  const value: Mark = { ...how, original, notePlace }
  return Object.defineProperty({ ...original }, MARK, { value, configurable: true })
}

/** `undefined` for a custom store, and for a built-in one that the program has wrapped or changed. */
export function portableOf(store: Store): Mark | undefined {
  const mark: Mark | undefined = Reflect.get(store, MARK)
  const isSame = ([key, value]: [string, unknown]): boolean => Reflect.get(store, key) === value
  return mark?.original && Object.entries(mark.original).every(isSame) ? mark : undefined
}

/** False for a wrapper that replaces `read` or `swap`, and inherits the calls on rows: those would bypass it. */
export function hasRows(store: Store): boolean {
  if (!store.readRows || !store.swapRows) return false
  const owner: Store | undefined = Reflect.get(store.swapRows, OWNER)
  return owner === undefined || (owner.read === store.read && owner.swap === store.swap)
}
