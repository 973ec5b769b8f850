import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from '@holdfast/client'
import { createNode } from '@holdfast/node'
import { startConsole } from '../src/index.ts'

/** A node, and a console whose user may only read these lockspaces. */
export async function serve(read = ['*']) {
  const stack = new AsyncDisposableStack()
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-console-'))
  stack.defer(() => rm(folder, { recursive: true }))
  const [accessFile, token] = [join(folder, 'access.json'), 'the-token-of-the-dashboard']
  await writeFile(accessFile, JSON.stringify({ users: [{ name: 'dash', tokens: [token], read }] }))
  const node = stack.use(await createNode({ name: 'n1', listen: { port: 0 }, accessFile }))
  const cluster = stack.use(await connect(node.address, { token, name: 'console', patienceMs: 0 }))
  await cluster.ready()
  const running = stack.use(await startConsole({ cluster }))
  return {
    node,
    cluster,
    running,
    address: running.address,
    program: async (name: string) => stack.use(await node.connect({ name })),
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  }
}
