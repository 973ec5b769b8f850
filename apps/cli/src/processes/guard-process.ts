/** The program of the guard, which `guard.ts` starts. Its argument is the mark. */
import { setTimeout as delay } from 'node:timers/promises'
import { signalTree, type TreeClues } from './tree-search.ts'

/** New clues, or the time of the kill on the clock of `process.hrtime`, which all processes share, in ms. */
export type Order = { readonly tree: TreeClues } | { readonly deadline: number }

/** Repeated because a process may spawn another meanwhile; bounded because another user's process survives. */
const KILL_ROUNDS = 25
const ROUND_MS = 20

const [, , mark = ''] = process.argv
let tree: TreeClues = { mark, root: [], seen: new Map() }
let deadline = Infinity
let timer: NodeJS.Timeout | undefined
const due = Promise.withResolvers<void>()

/** Runs as an immediate, so that each order that has arrived is read first. */
function check(): void {
  const leftMs = deadline - Number(process.hrtime.bigint()) / 1e6
  clearTimeout(timer)
  if (leftMs <= 0) due.resolve()
  else if (leftMs < Infinity) timer = setTimeout(() => setImmediate(check), leftMs)
}

// It must outlast a signal to each process, as from a supervisor or an enclosing `run`, and `pkill -9 node`.
for (const name of ['HUP', 'INT', 'QUIT', 'TERM', 'USR2']) process.on(`SIG${name}`, () => undefined)
process.title = 'lock-watchdog'
process.on('message', (order: Order) => {
  if ('tree' in order) tree = order.tree
  else deadline = order.deadline
  setImmediate(check)
})
process.once('disconnect', due.resolve)
process.send?.('ready', () => undefined)

await due.promise
// The lease may be about to end, so the processes get no grace period.
for (let round = 0; round < KILL_ROUNDS; round += 1) {
  signalTree(tree, ['SIGKILL'])
  // The root's pid may now be reused.
  tree.root = []
  await delay(ROUND_MS)
}
process.exit()
