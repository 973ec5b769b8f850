import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { connect, type Lockspace } from '@holdfast/client'
import { createNode } from '@holdfast/node'
import { startConsole } from '../src/index.ts'

/** A node, and a console whose user may only read these lockspaces. */
export async function serve(read = ['*']) {
  const stack = new AsyncDisposableStack()
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-console-'))
  stack.defer(() => rm(folder, { recursive: true }))
  const [accessFile, token] = [join(folder, 'access.json'), 'the-token-of-the-dashboard']
  await writeFile(accessFile, JSON.stringify({ users: [{ name: 'dash', tokens: [token], read }] }))
  const node = stack.use(
    await createNode({ name: 'n1', listen: { port: 0 }, quickStart: true, accessFile }),
  )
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

/** Each task holds its lock, and then requests that of the next one. Resolves when all are queued. */
export async function deadlock(...tasks: readonly (readonly [Lockspace, string, object?])[]) {
  const inside = await Promise.all(
    tasks.map(
      ([space, name, options = {}]) =>
        new Promise<(next: string) => void>((entered) => {
          const body = async () =>
            await space.request(await new Promise<string>(entered), () => undefined)
          space.request(name, options, body).catch(() => undefined)
        }),
    ),
  )
  for (const [at, [space]] of tasks.entries()) {
    const [, next] = tasks[(at + 1) % tasks.length]
    inside[at](next)
    await delay(20)
    await space.whoHas(next)
  }
}
