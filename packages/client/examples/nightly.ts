import type { Cluster } from 'holdfast'
import { runOnce } from 'holdfast/recipes'

/** A timer calls this on all machines at three o'clock, and a single machine cleans up. */
export async function cleanUpOnce(
  cluster: Cluster,
  cleanUp: () => Promise<void>,
  everyMs = 86_400_000,
): Promise<string> {
  const isMine = await runOnce(cluster.lockspace('jobs'), 'nightly', { everyMs }, cleanUp)
  return isMine ? 'cleaned up' : 'another machine cleans up'
}
