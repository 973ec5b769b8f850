/** A node that starts at its first use. After a failed start, the next use tries again. */
import type { Cluster } from '@holdfast/client'
import { createLazyCluster } from '@holdfast/client/internal'
import { untilAbort } from '../host/until-abort.ts'
import { NodeError } from '../options/errors.ts'
import { connectOptions } from '../options/option-names.ts'
import type { NodeOptions } from '../options/options.ts'
import type { LocalConnectOptions, LocalNode, Node } from '../run/node.ts'

export function deferredNode(
  start: (closed: AbortSignal) => Promise<LocalNode>,
  limits: NodeOptions['clientLimits'],
): Node & Pick<LocalNode, 'unref'> {
  const over = Promise.withResolvers<Awaited<Node['stopped']>>()
  let starting: Promise<LocalNode> | undefined
  let node: LocalNode | undefined
  const closing = new AbortController()
  const started = async (): Promise<LocalNode> => {
    closing.signal.throwIfAborted()
    starting ??= start(closing.signal).catch((error: unknown) => {
      starting = undefined
      throw error
    })
    node = await starting
    over.resolve(node.stopped)
    return node
  }
  const stop = async (how: (running: Node) => Promise<void>): Promise<void> => {
    closing.abort(new NodeError('the node has stopped', { code: 'stopped' }))
    await starting?.then(how, () => undefined)
    over.resolve({ why: 'closed', reason: 'closed by this process' })
  }
  const close = (): Promise<void> => stop((running) => running.close())
  return {
    get name() {
      return node?.name ?? ''
    },
    get address() {
      return node?.address ?? ''
    },
    get httpAddress() {
      return node?.httpAddress
    },
    stopped: over.promise,
    async connect(given: LocalConnectOptions = {}): Promise<Cluster> {
      const options = connectOptions(given)
      const open = async () => await (await started()).openPort(options)
      const openPort = (signal?: AbortSignal) => untilAbort(open(), signal)
      return createLazyCluster({ ...options, openPort, ...(limits && { limits }) })
    },
    status: async () => await (await started()).status(),
    renewTls: async (tls) => await (await started()).renewTls(tls),
    reloadAccess: async () => await node?.reloadAccess(),
    unref: () => node?.unref(),
    leave: (options) => stop((running) => running.leave(options)),
    close,
    [Symbol.asyncDispose]: close,
  }
}
