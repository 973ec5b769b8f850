import { expect, test } from 'vitest'
import { turn } from '../support/setting.ts'
import { inTime, pause, SeveralNodes, until } from '../support/several-nodes.ts'

test('pauses between short sessions do not delay the move of a lock', async () => {
  const nodes = new SeveralNodes(['n1'])
  nodes.outliveMs = 60_000
  await using cluster = await nodes.connect({ portsMax: 1 })
  for (let at = 0; at < 3; at += 1) {
    nodes.line(at).client.onEvents([{ kind: 'closed', reason: 'session-expired' }])
    await cluster.ready()
  }
  const lock = await cluster.lockspace('s').acquire('a')
  nodes.breakOff(nodes.line(3))
  await turn()
  expect([nodes.lines.length, lock.held]).toEqual([5, true])
})

test('a session that is still opening ends when the program closes the cluster', async () => {
  const nodes = new SeveralNodes(['n1', 'n2'])
  nodes.mute.add('n2')
  const cluster = await nodes.connect({ limits: { openMs: 600_000 } })
  nodes.line(0).client.onEvents([{ kind: 'closed', reason: 'session-expired' }])
  const ready = cluster.ready().catch((error: unknown) => error)
  await until(() => nodes.lines.length === 2)
  expect(await inTime(cluster.close())).toBe(undefined)
  expect(await ready).toMatchObject({ reason: 'asked' })
})

test.each(['cut', 'breakOff'] as const)(
  'a question that ends each connection (%s) is not asked again without pauses',
  async (end) => {
    const nodes = new SeveralNodes(['n1'])
    nodes.outliveMs = 60_000
    await using cluster = await nodes.connect({ portsMax: 1 })
    nodes.stalls = (line, { kind }) => {
      if (kind === 'report') setImmediate(() => nodes[end](line))
      return kind === 'report'
    }
    const since = performance.now()
    cluster
      .lockspace('s')
      .whoHas('a')
      .catch(() => undefined)
    await pause(300)
    expect(nodes.lines.length).toBeLessThan(10 + (performance.now() - since) / 50)
  },
)
