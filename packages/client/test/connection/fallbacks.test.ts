/** The client warns whenever it gives less than it was asked for. */

import { setTimeout as delay } from 'node:timers/promises'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { warned } from '../../src/base/fallback-warning.ts'
import { createCluster } from '../../src/cluster/cluster.ts'
import { createOtherNodes } from '../../src/connection/node-discovery.ts'
import { handOver, redeem } from '../../src/hand-over/hand-over.ts'
import { runOnce } from '../../src/recipes/run-once.ts'
import { TestNode } from '../../src/testing/test-node.ts'

const NIGHTLY = { atLeastMs: 600_000 }
let warnings: string[]

beforeEach(() => {
  warned.clear()
  warnings = []
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation((text) => warnings.push(text))
  return () => spy.mockRestore()
})

/** A real lock engine. `changes` has the fields to replace in each kind of its events. */
async function start(changes, options = {}) {
  const port = new TestNode().openPort()
  const change = (event) => ({ ...event, ...changes[event.kind] })
  const receive = (to) => port.receive({ ...to, onEvents: (all) => to.onEvents(all.map(change)) })
  const clock = { now: () => 0, jumps: () => 0 }
  // A `reserve` whose answer is replaced must have no effect.
  const send = (call) =>
    port.send(changes.reserved && call.kind === 'reserve' ? { ...call, held: 0 } : call)
  const openPort = async () => ({ ...port, receive, send })
  const cluster = await createCluster({ clock, ...options, openPort })
  onTestFinished(() => cluster.close())
  return cluster.lockspace('s')
}

function expectWarnings(...parts: string[]): void {
  expect(warnings).toEqual(parts.map((part) => expect.stringContaining(part)))
  expect(warnings.join('\n')).not.toMatch(/.{81}/)
}

test('tickets and markers give no warning', async () => {
  const space = await start({})
  await redeem(space, await handOver(await space.acquire('a')))
  expect(await runOnce(space, 'job', NIGHTLY, String)).toBe(true)
  expectWarnings()
})

test('a refused reservation fails the call, and no job runs', async () => {
  const space = await start({ reserved: { kind: 'refused', reason: 'no room' } })
  await expect(handOver(await space.acquire('a'))).rejects.toThrow('refused')
  const job = vi.fn()
  for (const takeOver of [false, true])
    await expect(runOnce(space, 'job', { ...NIGHTLY, takeOver }, job)).rejects.toThrow('refused')
  expect(job).not.toHaveBeenCalled()
  expectWarnings()
})

test.each([NIGHTLY, { tick: 'a' }])(
  'a marker that is refused after the job fails the call, and no waiter repeats the job: %o',
  async (name) => {
    const changes = {}
    const space = await start(changes)
    const job = vi.fn(async () => {
      await delay(50)
      changes.reserved = { kind: 'refused', reason: 'no room' }
    })
    const run = () => runOnce(space, 'job', { ...name, takeOver: true }, job)
    const message = expect.stringMatching(/the job is done.*may run again.*no room/)
    expect(await Promise.allSettled([run(), run()])).toMatchObject([
      { reason: { code: 'lock-refused', message } },
      { value: false },
    ])
    expect(job).toHaveBeenCalledOnce()
    expectWarnings()
  },
)

test('no job runs without its marker, whose name is busy', async () => {
  const space = await start({})
  await space.acquire('job/ran', { mode: 'PR' })
  await expect(runOnce(space, 'job', NIGHTLY, expect.unreachable)).rejects.toThrow('its marker')
  expectWarnings()
})

test('a refused query for the other nodes', async () => {
  const others = createOtherNodes('ws://127.0.0.1:1', {})
  const space = await start({ report: { kind: 'refused', reason: 'too many' } }, { others })
  await space.acquire('a')
  await vi.waitFor(() => expectWarnings('no other node'))
})

test('voters that the program cannot reach', async () => {
  // Another machine's loopback address is never dialled.
  const [own, other] = ['wss://n1.invalid:7400', 'ws://127.0.0.1:1']
  const status = { node: own, members: [own, other].map((node) => ({ node, address: node })) }
  await createOtherNodes(own, {}).learn(status, new AbortController().signal)
  expect(warnings).toEqual([expect.stringContaining('no other node')])
})
