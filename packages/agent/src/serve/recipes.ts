/** Maps the calls of the protocol to the recipes and queries of the Node.js client. */
import type { Cluster, Lock, LockReport, Lockspace } from '@holdfast/client'
import { enclosingLocks, leadOneTerm, NOT_BEGUN, partsOf, runJob } from '@holdfast/client/internal'
import { leaderElection, type RunOnceOptions, semaphore, type Term } from '@holdfast/client/recipes'
import type { CallResult, Holder, RecipeKind } from '../lines/types.ts'

export interface RecipeContext {
  readonly cluster: Cluster
  readonly space: Buffer
  readonly lockspace: Lockspace
  readonly name: Buffer
  /** The fields of the line, which `fields.ts` has checked. */
  readonly params: Readonly<Record<string, unknown>>
  readonly signal: AbortSignal
  /** Grants the locks to the program. Resolves once it cannot rely on them. */
  lend(locks: readonly Lock[], token?: bigint): Promise<LoanEnd>
}

/** What the program has made of its locks. With `unused` it has provably begun no work under them. */
export type LoanEnd = 'done' | 'failed' | 'unused'

export interface RecipeResult extends CallResult {
  readonly holders?: readonly Holder[]
}

/** The result ends the program's call or, after a grant, its unlock. */
type Recipe = (context: RecipeContext) => Promise<RecipeResult>

const HOLDERS_MAX = 1_000
const UNLOCKED: CallResult = { outcome: 'unlocked' }
const JOB_FAILED = new Error('the program has not finished its job')

export const RECIPES: Readonly<Record<RecipeKind, Recipe>> = {
  async slot({ lockspace, name, params: { slots, noQueue, ...options }, signal, lend }) {
    const all = semaphore(lockspace, name.toString(), { slots: slots as number })
    const lock = await all[noQueue ? 'tryAcquire' : 'acquire']({ ...options, signal })
    if (lock === undefined) return { outcome: 'denied', reason: 'too few slots are free' }
    await lend(partsOf(lock))
    await lock.unlock()
    return UNLOCKED
  },

  async 'in-use'({ lockspace, name, params: { slots } }) {
    const all = semaphore(lockspace, name.toString(), { slots: slots as number })
    return { outcome: 'done', count: await all.inUse() }
  },

  async lead({ lockspace, name, params: { about = '', ...options }, signal, lend }) {
    // The lock has a newer token than the term, which its followers know.
    const body = ({ token }: Term): Promise<LoanEnd> => lend(enclosingLocks(), token)
    // Only the program can run its body again.
    const campaign = { about: about as string, body, options: { ...options, signal } }
    await leadOneTerm(lockspace, name, campaign)
    return UNLOCKED
  },

  async 'run-once'({ lockspace, name, params: options, signal, lend }) {
    const job = async (lock: Lock): Promise<void> => {
      const end = await lend([lock])
      if (end !== 'done') throw end === 'unused' ? NOT_BEGUN : JOB_FAILED
    }
    let denial: CallResult = { outcome: 'denied', reason: 'this run has begun elsewhere' }
    const onSkip = (reason: string): void => {
      denial = { outcome: 'denied', code: 'busy', reason }
    }
    const call = [job, { ...options, signal } as RunOnceOptions] as const
    try {
      return (await runJob(lockspace, name, call, onSkip)) ? UNLOCKED : denial
    } catch (error) {
      if (error !== JOB_FAILED && error !== NOT_BEGUN) throw error
      return UNLOCKED
    }
  },

  async leader({ lockspace, name, params: { known }, signal }) {
    for await (const leader of leaderElection(lockspace, name).watch({ signal })) {
      if (known === undefined || BigInt(known as string) !== (leader?.token ?? 0n))
        return { outcome: 'done', token: leader?.token.toString(), about: leader?.about }
    }
    return { outcome: 'cancelled' }
  },

  async holders({ cluster, space, name }) {
    const holders: Holder[] = []
    for await (const lock of cluster.locks({ filter: { resource: { space, name } } }))
      if (lock.granted !== undefined && holders.push(holderOf(lock)) === HOLDERS_MAX) break
    return { outcome: 'done', count: holders.length, holders }
  },
}

function holderOf(lock: LockReport): Holder {
  const { granted, token, range, label, forMs, node, session, program, orphan } = lock
  return {
    mode: granted,
    token: token?.toString(),
    start: range?.start.toString(),
    end: range?.end.toString(),
    label,
    forMs: Math.max(0, Math.floor(forMs)),
    session: `${node}/${session}`,
    name: program?.name,
    host: program?.host,
    pid: program?.pid,
    orphan,
  }
}
