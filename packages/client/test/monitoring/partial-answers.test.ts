/** A refused or partial answer is never taken for a complete one. */
import { performance } from '@holdfast/transport/timers'
import { afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { SessionManager } from '../../src/manager/session-manager.ts'
import { createFakeNode, type FakeNode } from '../support/fake-node.ts'
import { setting } from '../support/setting.ts'

const resource = { space: 's', name: 'a' }
const held = {
  resource,
  node: 'n2',
  session: '1',
  lock: 1,
  queue: 'granted',
  granted: 'EX',
  master: 'n2',
  forMs: 1,
}
const refusal = (code?: string) => ({ kind: 'refused', reason: 'not now', code })
const PARTIAL = { partial: true }

afterEach(() => void vi.restoreAllMocks())

/** Answers the next query, and returns it. */
async function answer(node: FakeNode, fields: object) {
  const query = await node.next('query')
  node.emit({ kind: 'report', call: query.call, ...fields })
  return query
}

async function open() {
  const node = createFakeNode()
  const clock = { now: () => node.now, jumps: () => node.jumps }
  const session = await new SessionManager({ openPort: node.openPort, clock }).next(undefined)
  onTestFinished(() => session.close())
  return { node, session }
}

test('the end of a session ends all queued queries', async () => {
  const { node, session } = await open()
  const calls = Array.from({ length: 5_000 }, () =>
    session.page({ kind: 'query', what: 'locks', scope: 'cluster' }).catch(({ code }) => code),
  )
  node.cut('cable')
  expect(new Set(await Promise.all(calls))).toEqual(new Set(['session-closed']))
})

test.each([
  [
    'whoHas',
    (cluster) => cluster.lockspace('s').whoHas('a'),
    'EX is held by session n2/1 for 1 ms',
  ],
  ['locks()', (cluster) => cluster.locks(), [held]],
  ['locks({})', (cluster) => Array.fromAsync(cluster.locks({})), [held]],
  ['sessions()', (cluster) => Array.fromAsync(cluster.sessions()), [{ node: 'n2' }]],
])('%s waits for a complete answer', async (_, ask, expected) => {
  const { node, cluster } = await setting()
  const answers = [PARTIAL, refusal('quota'), { locks: [held], sessions: [{ node: 'n2' }] }]
  const answerAll = async () => {
    for (const one of answers) await answer(node, one)
  }
  void answerAll()
  expect(await ask(cluster)).toEqual(expected)
})

test('a list of locks rejects when a later page is partial', async () => {
  const { node, cluster } = await setting()
  const list = Array.fromAsync(cluster.locks({}))
  await answer(node, { locks: [held], next: 'page 2' })
  await answer(node, PARTIAL)
  await expect(list).rejects.toMatchObject({ code: 'call-refused', refusal: 'changed' })
})

test('a list of sessions rejects when it stays partial', async () => {
  const { node, cluster } = await setting()
  const list = Array.fromAsync(cluster.sessions())
  const { call } = await node.next('query')
  vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 10_001)
  node.emit({ kind: 'report', call, ...PARTIAL })
  await expect(list).rejects.toThrow('sessions may be missing')
})

test.each(['locks', 'sessions'])('with `onPartial`, %s gives what is known', async (what) => {
  const [{ node, cluster }, onPartial] = [await setting(), vi.fn()]
  const list = Array.fromAsync(cluster[what]({ onPartial }))
  await answer(node, { ...PARTIAL, [what]: [held] })
  expect(await list).toEqual([held])
  expect(onPartial).toHaveBeenCalledOnce()
})

test('a list of sessions begins again, because those of a lost member move to listed ones', async () => {
  const { node, cluster } = await setting()
  const list = Array.fromAsync(cluster.sessions())
  const sessions = [{ id: 'stayed' }, { id: 'moved' }]
  await answer(node, { sessions: sessions.slice(0, 1), next: '2-0' })
  await answer(node, PARTIAL)
  expect(await answer(node, { sessions })).not.toHaveProperty('after')
  expect(await list).toEqual(sessions)
})
