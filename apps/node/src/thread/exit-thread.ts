/**
 * Writes the proof of death of a node that runs on the program's event loop. That loop has ended when the
 * process exits, so a thread is started for this one write.
 */
import { MessageChannel } from 'node:worker_threads'
import { caSender } from '@holdfast/driver/internal'
import type { Store } from '@holdfast/store'
import { portableOf } from '@holdfast/store/internal'
import { atExit } from '../host/process-exit.ts'
import type { DaemonNode } from '../run/create-node.ts'
import type { ToThread } from './protocol.ts'
import { Rpc } from './rpc.ts'
import { startWorker } from './start-worker.ts'

/** How long the store may delay `process.exit()`. */
export const EXIT_MS = 1_000
/** Leaves room for a container whose processor time is throttled. */
const THREAD_START_MS = 4_000

export function publishDeathAtExit(node: DaemonNode, store: Store): void {
  const unregister = atExit(() => {
    const [proof, spec] = [node.exit(), portableOf(store)?.exitSpec()]
    if (proof === undefined || spec === undefined) return
    const { port1, port2 } = new MessageChannel()
    try {
      startWorker(port2)
    } catch {
      // Without the proof, the other members wait for the lease to expire.
      return
    }
    const thread: ToThread = new Rpc(port1)
    caSender((cas) => thread.notify('trustCas', cas))()
    thread.callBlocking(THREAD_START_MS + EXIT_MS, 'publishDeaths', EXIT_MS, spec, proof)
  })
  void node.stopped.then(unregister)
}
