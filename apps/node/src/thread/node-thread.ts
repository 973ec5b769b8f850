/** The entry of the worker thread in which `embed` runs its node. */
import { workerData } from 'node:worker_threads'
import { trustCas } from '@holdfast/driver/internal'
import { publishDeaths } from '@holdfast/store/register'
import { createDaemonNode } from '../run/create-node.ts'
import { embedDefaults } from '../run/membership-options.ts'
import { computeLoginsInThread } from './login-crypto.ts'
import type { ToProgram } from './protocol.ts'
import { Rpc } from './rpc.ts'
import { serveNode } from './serve-node.ts'
import type { WorkerData } from './start-worker.ts'
import { openForExit } from './store-copy.ts'
import { forwardWarnings } from './thread-warnings.ts'

const program: ToProgram = new Rpc((workerData as WorkerData).port)
const createNode: typeof createDaemonNode = (options) =>
  createDaemonNode(options, { ...embedDefaults(options), isThreaded: true })

forwardWarnings(program)
computeLoginsInThread()
program.serve({
  trustCas,
  start: (request) => serveNode(program, createNode, request),
  publishDeaths: async (storeMs, spec, proof) =>
    publishDeaths(await openForExit(spec), proof, AbortSignal.timeout(storeMs)),
})
program.notify('loaded')
