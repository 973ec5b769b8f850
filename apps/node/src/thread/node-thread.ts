/** The entry of the worker thread in which `embed` runs its node. */
import { workerData } from 'node:worker_threads'
import { publishDeaths } from '@holdfast/store/register'
import { createDaemonNode } from '../run/create-node.ts'
import { withBuffers } from './cloneable.ts'
import type { Started, StartRequest, ToProgram } from './protocol.ts'
import { Rpc } from './rpc.ts'
import type { WorkerData } from './start-worker.ts'
import { openForExit } from './store-copy.ts'
import { sendEvents } from './thread-events.ts'
import { serveSessions } from './thread-sessions.ts'
import { createThreadStore } from './thread-store.ts'
import { forwardWarnings } from './thread-warnings.ts'

const program: ToProgram = new Rpc((workerData as WorkerData).port)

async function start({ options, store, hasFence, env }: StartRequest): Promise<Started> {
  Object.assign(process.env, env)
  const threadStore = await createThreadStore(program, store)
  const node = await createDaemonNode({
    ...withBuffers(options),
    store: threadStore,
    onEvent: sendEvents(program),
    ...(hasFence && { fence: (...target) => program.call('fence', ...target) }),
  })
  void node.stopped.then((end) => program.notify('stopped', end))
  serveSessions(program, () => node.openPort())
  program.serve({
    status: () => node.status(),
    leave: (permanent, withinMs) => node.leave({ permanent, withinMs }),
    renewTls: (tls) => node.renewTls(withBuffers(tls)),
    reloadAccess: () => node.reloadAccess(),
    close: () => node.close(),
    async exit(storeMs, spec) {
      const proof = node.exit()
      const usable = threadStore.needsProgram() ? spec && (await openForExit(spec)) : threadStore
      if (proof && usable) await publishDeaths(usable, proof, AbortSignal.timeout(storeMs))
    },
  })
  return { name: node.name, address: node.address, httpAddress: node.httpAddress }
}

forwardWarnings(program)
program.serve({
  start,
  publishDeaths: async (storeMs, spec, proof) =>
    publishDeaths(await openForExit(spec), proof, AbortSignal.timeout(storeMs)),
})
program.notify('loaded')
