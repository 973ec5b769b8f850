// @module-tag slow
import { once } from 'node:events'
import { leaderElection } from '@holdfast/client/recipes'
import { expect, test } from 'vitest'
import { logMessageOf } from '../../src/daemon/log-messages.ts'
import { createNode } from '../../src/index.ts'

/** Two candidates, whose wait must not count as long. */
function standBy(space, name = 'leader') {
  const lead = () => leaderElection(space, name).lead('me', ({ signal }) => once(signal, 'abort'))
  void Promise.allSettled([lead(), lead()])
}

test('a long wait and a revocation each leave one line with the name of the lock', async () => {
  const lines: string[] = []
  const onEvent = (event) => {
    if (['long-wait', 'revoked'].includes(event.kind)) lines.push(`${logMessageOf(event)}`)
  }
  await using node = await createNode({ name: 'n1', listen: { port: 0 }, onEvent })
  await using cluster = await node.connect()
  const space = cluster.lockspace('größe')
  standBy(space)
  const { handle } = await space.acquire('a')
  await space.acquire('b')
  space.enqueue({ name: 'a', mode: 'PR', alone: true })
  await expect.poll(() => lines).toHaveLength(1)
  space.enqueue({ name: 'b', mode: 'EX', alone: true })
  await expect.poll(() => lines.join()).toContain('größe/b')
  await cluster.revoke(`${handle.session}#${handle.number}`)
  expect(lines).toEqual([
    expect.stringMatching(/^sees a long wait of [\d.]+ s for PR on größe\/a$/),
    expect.stringMatching(/ for EX on größe\/b$/),
    expect.stringMatching(/^takes \S+ on größe\/a from /),
  ])
})

test('metrics name 100 lockspaces, those with waits first, and add up the others', async () => {
  await using node = await createNode({ name: 'n1', listen: { port: 0 }, http: {} })
  await using cluster = await node.connect()
  for (let at = 0; at < 150; at += 1) await cluster.lockspace(`s${at}`).acquire('a')
  standBy(cluster.lockspace('s0'), 'a')
  const last = cluster.lockspace('"größe"')
  await last.acquire('a')
  last.enqueue({ name: 'a', mode: 'EX', alone: true })
  await last.whoHas('a')
  const text = await (await fetch(`${node.httpAddress}/metrics`)).text()
  expect(text.match(/^holdfast_lockspace_locks_held/gm)).toHaveLength(101)
  expect(text).toContain('holdfast_lockspace_locks_held{lockspace="(others)"} 51\n')
  expect(text).toContain('holdfast_lockspace_waiters{lockspace="\\"größe\\""} 1\n')
  expect(text).toContain('holdfast_lockspace_waiters{lockspace="s0"} 2\n')
  expect(text).toContain('oldest_waiter_age_seconds{lockspace="s0"} 0\n')
  expect(text).toMatch(/^holdfast_lockspace_oldest_waiter_age_seconds.*größe.* [0.]*[1-9]/m)
})
