/** The state that outlives a member's incarnations: the store, or its voter record. */
import { createFileStore } from '@holdfast/driver'
import {
  type MembershipInput,
  type MembershipOptions,
  type MembershipOutput,
  ORDERED_PROMISE_MAX,
  type StoreOptions,
  TIMING_DEFAULT,
  waitMs,
} from '@holdfast/membership'
import { formatRefusal, type ProcessId } from '@holdfast/membership/internal'
import { defined } from '@holdfast/primitives/internal'
import type { Store } from '@holdfast/store'
import { reachableHost } from '@holdfast/store/internal/own-place'
import { openRegister, type PeerKeys } from '@holdfast/store/register'
import { isLoopback } from '@holdfast/transport-ws/internal'
import type { JoinOptions } from './options.ts'

export interface Backend {
  /** The host at which the other members reach this one. */
  readonly host: string
  readonly votes: number
  readonly peerKeys?: PeerKeys
  /** The options for the next incarnation that depend on the agreement backend. */
  options(): Omit<MembershipOptions, 'cluster' | 'self' | 'random'>
  /** Executes a store or disk output and returns its result; `undefined` for other outputs. */
  serve(output: MembershipOutput): Promise<MembershipInput> | undefined
  /** Call this when an incarnation has stopped acting. */
  noteEnd?(ended: ProcessId): void
  close(): Promise<void>
}

export async function storeBackend(
  store: Store,
  cluster: string,
  given: JoinOptions,
): Promise<Backend> {
  const host = await reachableHost(store, given.listen?.host)
  // A lock cluster of the same name may use this store too.
  const register = await openRegister(store, `members.${cluster}`)
  // Only a custom transport knows whether it reaches other machines.
  if ((given.advertise ?? given.transport) === undefined && isLoopback(host))
    register.noteLoopback()
  const { outageMs = store.defaultOutageMs, aloneMs, exclusiveName, quickStart } = given
  return {
    host,
    votes: 0,
    peerKeys: register.peerKeys,
    options: () => ({
      store: defined<StoreOptions>({ outageMs, aloneMs, exclusiveName }),
      genesis: [],
      seeds: [],
      ...(quickStart === true && { listenMs: 0 }),
    }),
    serve: (output) => (output.kind === 'register-request' ? register.answer(output) : undefined),
    noteEnd: (ended) => register.noteEnd?.(ended),
    close: () => register.close(),
  }
}

export async function voterBackend(name: string, given: JoinOptions): Promise<Backend> {
  const { peers = [], dataDir: directory, quickStart, listen } = given
  const files =
    directory === undefined
      ? undefined
      : await createFileStore({ directory, refusal: formatRefusal })
  if (files?.loaded.kind === 'torn') {
    await files.close()
    throw new Error(`${directory}: ${files.loaded.reason}; start with another, empty folder`)
  }
  let record = files?.loaded.kind === 'ok' ? files.loaded.value : undefined
  const seeds = peers.filter(({ node }) => node !== name)
  if (seeds.length === 0 && quickStart !== true && Object(record).view === undefined)
    process.emitWarning(`${name} has no peers, so it only joins: list the other initial voters`)
  const write = async (number: number, next: unknown): Promise<MembershipInput> => {
    try {
      await files?.write(next)
      record = next
      return { kind: 'stored', write: number }
    } catch (error) {
      return { kind: 'store-failed', write: number, reason: String(error) }
    }
  }
  return {
    host: listen?.host ?? '127.0.0.1',
    votes: 1,
    options: () => ({
      genesis: [name, ...seeds.map(({ node }) => node)].map((node) => ({ node, votes: 1 })),
      needsInit: quickStart !== true,
      seeds,
      record,
      inMemory: files === undefined,
      // An earlier incarnation may have granted leases without leaving a record.
      listenMs:
        quickStart === true
          ? TIMING_DEFAULT.heartbeatMs
          : waitMs(TIMING_DEFAULT, ORDERED_PROMISE_MAX),
    }),
    serve: (output) => (output.kind === 'store' ? write(output.write, output.record) : undefined),
    close: async () => files?.close(),
  }
}
