import type { Cluster } from 'holdfast'
import { leaderElection, type Term } from 'holdfast/recipes'

/** Runs on every machine. The leader schedules, and when it is gone another machine goes on. */
export async function scheduleInTurn(
  cluster: Cluster,
  address: string,
  schedule: (term: Term) => Promise<void>,
): Promise<void> {
  await leaderElection(cluster.lockspace('jobs'), 'scheduler').lead(address, schedule)
}

/** Sends a job to the machine that schedules at the moment. */
export async function submit(
  cluster: Cluster,
  post: (address: string, term: bigint) => Promise<void>,
): Promise<boolean> {
  const leader = await leaderElection(cluster.lockspace('jobs'), 'scheduler').leader()
  if (leader !== undefined) await post(leader.about, leader.token)
  return leader !== undefined
}
