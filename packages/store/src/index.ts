/** What an adapter needs to keep the record of a cluster in a store. `@holdfast/store/conformance` certifies it. */
export type { Store, StoredRecord, StoredRow, StoreTimeline } from './store.ts'
export { checkStoreUrl, StoreSetupError } from './store.ts'
