/** Lists leave out what a user may not read. These checks keep a command from taking that for "there is none". */
import {
  type Cluster,
  ForbiddenError,
  type LockReport,
  type ResourceAddress,
} from '@holdfast/client'
import { EXIT, ExitError } from '../../io/exit-code.ts'
import { findLocks } from './find-locks.ts'

/** Rejects with the node's `ForbiddenError`, which only a query for a single resource produces. */
export async function assertReadable(cluster: Cluster, space: string): Promise<void> {
  if ((await cluster.status()).limitedUser === undefined) return
  const resource = { space: Buffer.from(space, 'latin1'), name: 'any' }
  await findLocks(cluster, { resource }, { most: 1 })
}

export async function assertSeesAllSessions(cluster: Cluster): Promise<void> {
  const { limitedUser } = await cluster.status()
  if (limitedUser === undefined) return
  const sentence = `user ${limitedUser} may not end a session: that needs the token of an administrator`
  throw new ExitError(sentence, { exitCode: EXIT.forbidden })
}

/** Looks up the resources that a typed name could mean. The user may lack the right to read some of them. */
export class NameCandidates {
  readonly #cluster: Cluster
  readonly #refusals = new Map<ResourceAddress, ForbiddenError | undefined>()

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  async lockOn(resource: ResourceAddress): Promise<LockReport | undefined> {
    this.#refusals.set(resource, undefined)
    try {
      return (await findLocks(this.#cluster, { resource }, { most: 1 }))[0]
    } catch (error) {
      if (!ForbiddenError.is(error)) throw error
      this.#refusals.set(resource, error)
      return undefined
    }
  }

  /**
   * The resource to report as free when no candidate is locked. Throws `ForbiddenError` if the user may not
   * read it.
   */
  free(literal: ResourceAddress, isOnlyCandidate: boolean): ResourceAddress {
    const [first = literal] = isOnlyCandidate ? [] : this.#refusals.keys()
    const refusal = this.#refusals.get(first)
    if (refusal !== undefined) throw refusal
    return this.#refusals.get(literal) === undefined ? literal : first
  }
}
