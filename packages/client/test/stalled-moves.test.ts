/** Locks move to a node whose answers stall, or whose connection breaks. */
import { describe, expect, test } from 'vitest'
import { SeveralNodes, until } from './several-nodes.ts'

const limits = { pingMsMax: 20, backUpAfterMs: 100 }

function threeNodes(): SeveralNodes {
  const nodes = new SeveralNodes(['n1', 'n2', 'n3'])
  nodes.outliveMs = 60_000
  return nodes
}

describe.each([
  ['stalls', (nodes: SeveralNodes) => nodes.goOn()],
  ['breaks', (nodes: SeveralNodes) => nodes.breakOff(nodes.line(1))],
])(
  'a call waits for the end of its backup, the first node leaves, and the second connection %s',
  (_, end) => {
    async function play() {
      const nodes = threeNodes()
      const cluster = await nodes.connect({ portsMax: 3, limits })
      // This lock keeps the value of the name.
      await cluster.lockspace('s').acquire('a', { mode: 'NL' })
      const lock = await cluster.lockspace('s').acquire('a', { useValue: true })
      await until(() => nodes.inherited === 2, 'the backups')
      nodes.stalls = ({ node }) => node === 'n2'
      const move = async (): Promise<void> => {
        const { calls } = nodes.line(1)
        await until(() => calls.some(({ kind }) => kind === 'unlock'))
        nodes.leave('n1')
        await until(() =>
          calls.some((call) => call.kind === 'continue' && call.locks === undefined),
        )
        end(nodes)
      }
      return { cluster, lock, move }
    }

    test('an unlock writes its value', async () => {
      const { cluster, lock, move } = await play()
      const bytes = new TextEncoder().encode('new')
      await Promise.all([lock.unlock({ value: bytes }), move()])
      const { value } = await cluster.lockspace('s').acquire('a', { mode: 'PR', useValue: true })
      await cluster.close()
      expect(value).toMatchObject({ valid: true, bytes })
    })

    test('a conversion keeps its lock', async () => {
      const { cluster, lock, move } = await play()
      await Promise.all([lock.convert('PR'), move()])
      expect([lock.held, lock.mode]).toEqual([true, 'PR'])
      await cluster.close()
    })
  },
)

test('a lock does not go on in the old mode of a backup whose session was not trusted', async () => {
  const nodes = threeNodes()
  nodes.leaseMs = 600_000
  nodes.stalls = ({ node }, { kind }) => node === 'n2' && kind === 'inherited'
  const cluster = await nodes.connect({ portsMax: 3, limits })
  const lock = await cluster.lockspace('s').acquire('a', { mode: 'NL' })
  await until(() => nodes.stalled.length > 0, 'the backup')
  // The trust in the second node ends, while the first node goes on answering pings.
  for (let step = 0; step < 3; step += 1) {
    nodes.skipped += 25_000
    const { pongs } = nodes
    await until(() => nodes.pongs > pongs + 1)
  }
  nodes.leave('n1')
  await new Promise((resolve) => cluster.onLeaving(resolve))
  await lock.convert('EX')
  nodes.goOn()
  await until(() => nodes.inherited > 0, 'the move')
  const other = await nodes.connect({ portsMax: 1 })
  expect([lock.held, await other.lockspace('s').tryAcquire('a')]).toEqual([true, undefined])
  await Promise.all([cluster.close(), other.close()])
})

test('a program that knows no other node frees its waiting request at once when its node leaves', async () => {
  const nodes = new SeveralNodes(['n1'])
  await using cluster = await nodes.connect({
    portsMax: 1,
    clock: { now: () => 0, jumps: () => 0 },
  })
  const space = cluster.lockspace('s')
  await space.acquire('a')
  space.acquire('a').catch(() => undefined)
  await until(() => nodes.lockCount === 2)
  nodes.leave('n1')
  await until(() => nodes.lockCount === 1)
})
