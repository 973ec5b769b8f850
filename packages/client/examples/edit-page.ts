import type { Cluster, Lock } from 'holdfast'

/** A page of a file: its bytes from `start` to `end`, both inclusive. */
export interface Page {
  readonly start: number
  readonly end: number
}

/** Edits one page. Other programs may edit other pages meanwhile, but none can remove the file. */
export async function editPage(
  cluster: Cluster,
  file: string,
  page: Page,
  edit: (lock: Lock) => Promise<void>,
): Promise<void> {
  const files = cluster.lockspace('files')
  // A program that removes the file takes it in EX.
  await using parent = await files.acquire(file, { mode: 'CR' })
  await files.request('content', { mode: 'EX', parent, range: page }, edit)
}
