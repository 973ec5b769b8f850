import type { Millis } from '@holdfast/primitives'
import type { Node } from '../run/create-node.ts'
import type { Log } from './log.ts'

const LOOK_MS: Millis = 5_000
/** After this many looks (ten minutes) the log repeats a trouble that has not changed. */
const AGAIN_AFTER = 120
/** A healthy start may take this many looks (30 s): a new cluster waits for all its nodes, and then for 10 s. */
const START_LOOKS = 6

/**
 * Writes into the log why the node grants nothing, when that lasts longer than a start or a change of the
 * cluster. Returns a function that ends the watch.
 */
export function watchTrouble(node: Pick<Node, 'status'>, log: Log): () => void {
  let before: string | undefined
  let told: string | undefined
  let looks = 0
  let startLooks = START_LOOKS
  const look = async (): Promise<void> => {
    const { trouble } = await node.status()
    const isLasting = trouble !== undefined && before !== undefined
    before = trouble?.why
    looks += 1
    startLooks = trouble === undefined ? 0 : startLooks - 1
    if (startLooks === 0) told = undefined
    if (!isLasting || (told === trouble.why && looks < AGAIN_AFTER)) return
    told = trouble.why
    looks = 0
    const isStarting = startLooks > 0
    const message = `grants nothing${isStarting ? ' yet' : ''}: ${trouble.why}; to help: ${trouble.help}`
    log.write(isStarting ? 'info' : 'error', 'trouble', { message, fields: { ...trouble } })
  }
  // A stopped node has no status, and the log reports its end elsewhere.
  const timer = setInterval(() => void look().catch(() => undefined), LOOK_MS).unref()
  return () => clearInterval(timer)
}
