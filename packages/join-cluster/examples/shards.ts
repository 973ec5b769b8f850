import { type JoinOptions, joinCluster, type Member } from 'holdfast/join-cluster'

const SHARDS = Array.from({ length: 64 }, (_, shard) => shard)

/** Calls `work` again and again for each shard of this process. No shard is ever with two processes. */
export async function shareWork(
  options: Omit<JoinOptions, 'onView'>,
  work: (shard: number) => void,
): Promise<Member> {
  let mine: readonly number[] = []
  const member: Member = await joinCluster({
    ...options,
    onView(view) {
      // Give shards up at once, and take new ones only in an active view. The others go on meanwhile.
      const candidates = view.isActive ? SHARDS : mine
      mine = candidates.filter((shard) => view.ownerOf(shard) === member.name)
    },
  })
  const timer = setInterval(() => {
    for (const shard of mine) if (member.mayContinue()) work(shard)
  }, 50)
  void member.stopped.then(() => clearInterval(timer))
  return member
}
