/** Why a node or a client from before 0.5.0 is refused, and what to do. */
export function olderPeer(who: string): string {
  return `${who} runs Holdfast 0.4.0 or earlier, which is too old: upgrade all nodes, programs and agents to 0.5.0 first`
}
