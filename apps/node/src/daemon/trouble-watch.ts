import type { Millis } from '@holdfast/primitives'
import type { Node } from '../run/node.ts'
import type { Log } from './log.ts'

const CHECK_MS: Millis = 5_000
/** An unchanged problem is logged again after this many checks (ten minutes). */
const REPEAT_AFTER_CHECKS = 120
/** A healthy start may take this many checks (30 s): a new cluster waits for all its nodes, and then for 10 s. */
const START_CHECKS = 6

/**
 * Logs why the node cannot grant locks, if that outlasts a normal startup or view change. Returns a function
 * that stops watching.
 */
export function watchTrouble(node: Pick<Node, 'status'>, log: Log): () => void {
  let previousWhy: string | undefined
  let loggedWhy: string | undefined
  let checksSinceLog = 0
  let startChecksLeft = START_CHECKS
  const check = async (): Promise<void> => {
    const { trouble } = await node.status()
    const isLasting = trouble !== undefined && previousWhy !== undefined
    previousWhy = trouble?.why
    checksSinceLog += 1
    startChecksLeft = trouble === undefined ? 0 : startChecksLeft - 1
    if (startChecksLeft === 0) loggedWhy = undefined
    if (!isLasting || (loggedWhy === trouble.why && checksSinceLog < REPEAT_AFTER_CHECKS)) return
    loggedWhy = trouble.why
    checksSinceLog = 0
    const isStarting = startChecksLeft > 0
    const message = `grants nothing${isStarting ? ' yet' : ''}: ${trouble.why}; to help: ${trouble.help}`
    log.write(isStarting ? 'info' : 'error', 'trouble', { message, fields: { ...trouble } })
  }
  // A stopped node has no status, and the log reports its end elsewhere.
  const timer = setInterval(() => void check().catch(() => undefined), CHECK_MS).unref()
  return () => clearInterval(timer)
}
