/** Starts the node in its thread, and serves the program's calls on it. */
import { publishDeaths } from '@holdfast/store/register'
import type { createDaemonNode } from '../run/create-node.ts'
import { withBuffers } from './cloneable.ts'
import type { Started, StartRequest, ToProgram } from './protocol.ts'
import { openForExit } from './store-copy.ts'
import { serveSessions } from './thread-sessions.ts'
import { createThreadStore } from './thread-store.ts'

/** Runs a node in its thread, for the program at the other end. */
export async function serveNode(
  program: ToProgram,
  createNode: typeof createDaemonNode,
  { options, store, hasFence, env }: StartRequest,
): Promise<Started> {
  Object.assign(process.env, env)
  const threadStore = store && (await createThreadStore(program, store))
  const node = await createNode({
    ...withBuffers(options),
    ...(threadStore && { store: threadStore }),
    onEvent: (event) => program.notify('event', event),
    ...(hasFence && { fence: (...target) => program.call('fence', ...target) }),
  } as Parameters<typeof createNode>[0])
  void node.stopped.then((end) => program.notify('stopped', end))
  const closeSessions = serveSessions(program, () => node.openPort())
  program.serve({
    status: () => node.status(),
    leave: (permanent, withinMs) => node.leave({ permanent, withinMs }),
    renewTls: (tls) => node.renewTls(withBuffers(tls)),
    reloadAccess: () => node.reloadAccess(),
    close: () => node.close(),
    async exit(storeMs, spec) {
      closeSessions()
      const proof = node.exit()
      const usable = threadStore?.needsProgram() ? spec && (await openForExit(spec)) : threadStore
      if (proof && usable) await publishDeaths(usable, proof, AbortSignal.timeout(storeMs))
    },
  })
  return { name: node.name, address: node.address, httpAddress: node.httpAddress }
}
