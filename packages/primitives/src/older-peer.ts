/** Why a node or a client from before 0.4.0 is refused, and what to do. */
export function olderPeer(who: string, release: string): string {
  return `${who} runs Holdfast ${release}, which is too old: upgrade all nodes, programs and agents to 0.4.0 first`
}
