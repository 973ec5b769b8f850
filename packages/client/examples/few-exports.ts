import type { Cluster } from 'holdfast'
import { semaphore } from 'holdfast/recipes'

/** Writes a report. All machines together write three at a time, to spare the database. */
export async function exportReport(
  cluster: Cluster,
  write: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const exports = semaphore(cluster.lockspace('reports'), 'exports', { slots: 3 })
  await exports.request((slot) => write(slot.signal))
}
