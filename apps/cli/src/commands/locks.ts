import { CallRefusedError, type Cluster, type LockReport } from '@holdfast/client'
import type { Access } from '../access/access.ts'
import { openCluster } from '../access/open-cluster.ts'
import { EXIT, ExitError, usageError } from '../io/exit-code.ts'
import { type Terminal, toJson } from '../io/terminal.ts'
import { awaitMembers } from '../io/trouble.ts'
import { suggestOtherName, whileGranting } from './find-locks.ts'
import { type LocksFlags, type LocksQuery, readLocksFlags } from './locks-flags.ts'
import { byResourceAndQueue, formatLocks } from './locks-table.ts'

export interface LocksRequest {
  readonly access: Access
  readonly terminal: Terminal
  readonly flags: LocksFlags
}

const pageSize = 1_000

/**
 * Lists the locks of all members, page by page, through one node. Resolves with the exit code. That is 69 when
 * locks may be missing, so that a script never takes a part for the whole.
 */
export async function locks({ access, terminal, flags }: LocksRequest): Promise<number> {
  const query = readLocksFlags(flags)
  await using cluster = await openCluster(access)
  if (nodeOf(flags) !== undefined) await awaitMembers(cluster)
  let isPartial = false
  const onPartial = (): void => {
    isPartial = true
  }
  const show = (page: readonly LockReport[]): void =>
    terminal.print(
      terminal.json ? toJson({ locks: page }) : formatLocks(page, flags, terminal.paint),
    )
  let shown = 0
  try {
    await whileGranting(cluster, async () => {
      for await (const page of pagesOf(cluster, query, onPartial)) {
        show(page.toSorted(byResourceAndQueue))
        shown += page.length
      }
    })
  } catch (error) {
    throw await explain(error, cluster, flags)
  }
  if (shown === 0) {
    const { resource: names, space = 'default' } = flags
    if (names !== undefined) await suggestOtherName(cluster, { names, space }, terminal)
    terminal.print(terminal.json ? toJson({ locks: [] }) : noLocks(flags))
  }
  if (!isPartial) return EXIT.ok
  terminal.tell('the cluster has just changed: some locks may be missing', { event: 'partial' })
  return EXIT.unavailable
}

/** The pages that are not empty. */
async function* pagesOf(
  cluster: Cluster,
  { filter, space }: LocksQuery,
  onPartial: () => void,
): AsyncGenerator<readonly LockReport[], void, undefined> {
  let page: LockReport[] = []
  for await (const lock of cluster.locks({ filter, pageSize, onPartial })) {
    if (!isMeant(lock, space)) continue
    page.push(lock)
    if (page.length < pageSize) continue
    yield page
    page = []
  }
  if (page.length > 0) yield page
}

/** The lockspace with the empty name belongs to the cluster, which keeps the attributes of the others there. */
function isMeant({ resource }: LockReport, space: string | undefined): boolean {
  return space === undefined ? resource.space !== '' : resource.space === space
}

function noLocks({ resource, space }: LocksFlags): string {
  if (resource !== undefined) return `no locks on ${space ?? 'default'}/${resource.join(' > ')}`
  return space === undefined ? 'no locks' : `no locks in ${space}`
}

/** A node refuses a query for an unknown name, and any query while the members of the cluster change. */
async function explain(error: unknown, cluster: Cluster, flags: LocksFlags): Promise<unknown> {
  if (!CallRefusedError.is(error)) return error
  const node = nodeOf(flags)
  const names = (await awaitMembers(cluster)).map((member) => member.node)
  if (node === undefined || names.includes(node)) {
    return new ExitError(error.message, { exitCode: EXIT.unavailable, cause: error })
  }
  const flag = flags.node === undefined ? `--session ${flags.session}` : `--node ${node}`
  const sentence = `${flag}: no node is called ${node}; there are ${names.join(', ')}`
  return usageError(sentence, { cause: error })
}

/** The node that `--node` or `--session` names. */
function nodeOf({ node, session }: LocksFlags): string | undefined {
  return node ?? session?.slice(0, session.lastIndexOf('/'))
}
