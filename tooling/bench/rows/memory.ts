/** Heap usage of locks and names, compared with Redis keys. */

import { sideBySide, thousands, withNote } from '../measure/compare.ts'
import { heapBytes } from '../measure/heap-bytes.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { SingleNodeEngine } from '../measure/single-node-engine.ts'
import { connectToRedis, setKeys, startRedis } from '../peers/redis.ts'
import { startChild } from '../sides/start-child.ts'

export const memoryRows: readonly Row[] = [
  {
    name: 'bytes-node',
    what: 'bytes per held lock at a million, node',
    against: 'a Redis key',
    atMost: 1.5,
    measure: (options) => againstKey(options, async ({ many }) => (await measureHeld(many)).node),
  },
  {
    name: 'bytes-client',
    what: 'bytes per held lock at a million, client process',
    against: 'a Redis key',
    atMost: 2,
    measure: (options) => againstKey(options, async ({ many }) => (await measureHeld(many)).client),
  },
  {
    name: 'bytes-idle',
    what: 'bytes per idle name that is still known',
    against: 'a Redis key',
    atMost: 1,
    measure: (options) => againstKey(options, async ({ many }) => measureIdle(many)),
  },
]

async function againstKey(
  options: MeasureOptions,
  measure: (options: MeasureOptions) => Promise<number>,
): Promise<Finding> {
  const key = await keyBytes(options.many)
  const bytes = await measure(options)
  const finding = sideBySide(bytes / key, `${bytes.toFixed(0)} B`, `${key.toFixed(0)} B`)
  return withNote(finding, `at ${thousands(options.many)}`)
}

const keysMeasured = new Map<number, number>()

async function keyBytes(many: number): Promise<number> {
  const known = keysMeasured.get(many)
  if (known !== undefined) return known
  await using server = await startRedis()
  using parts = new DisposableStack()
  const client = parts.adopt(connectToRedis(server.port), (one) => one.disconnect())
  const used = async (): Promise<number> =>
    Number(/used_memory:(\d+)/.exec(await client.info('memory'))?.[1])
  const before = await used()
  await setKeys(client, many)
  const bytes = ((await used()) - before) / many
  keysMeasured.set(many, bytes)
  return bytes
}

interface Held {
  readonly node: number
  readonly client: number
}

const heldMeasured = new Map<number, Promise<Held>>()

/** One run gives both figures. */
function measureHeld(many: number): Promise<Held> {
  const known = heldMeasured.get(many) ?? holdLocks(many)
  heldMeasured.set(many, known)
  return known
}

/** `option`: a name in `USUAL`. */
export async function holdLocks(many: number, option = ''): Promise<Held> {
  await using node = startChild('node')
  await using crowd = startChild('crowd', await node.receive(), many, option)
  await crowd.receive()
  const before = await node.heapBytes()
  const client = Number(await crowd.receive())
  return { node: ((await node.heapBytes()) - before) / many, client }
}

function measureIdle(many: number): number {
  const before = heapBytes()
  const node = new SingleNodeEngine(many)
  for (let name = 0; name < many; name += 1) {
    node.unlock(node.request({ name: `order/${name}`, mode: 'EX' }, 'granted'), 'unlocked')
  }
  const bytes = (heapBytes() - before) / many
  // Uses the names once more, so that they are still there when the heap is measured.
  node.request({ name: 'order/0', mode: 'EX' }, 'granted')
  return bytes
}
