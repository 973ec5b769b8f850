import { AsyncLocalStorage } from 'node:async_hooks'
import { expect, test } from 'vitest'
import { SeveralNodes } from '../support/several-nodes.ts'

test('each callback runs in the context of the call that gave it', async () => {
  const tenant = new AsyncLocalStorage<string>()
  const seen: Record<string, string | undefined> = {}
  const note = (name: string) => () => {
    seen[name] = tenant.getStore()
  }
  const nodes = new SeveralNodes(['n1'])
  const options = { reconnect: false, onCallbackError: note('onCallbackError') }
  const cluster = await tenant.run('A', () => nodes.connect(options))
  await tenant.run('B', async () => {
    cluster.onLeaving(note('onLeaving'))
    cluster.onClosed(note('onClosed'))
    const space = await cluster.openLockspace('s', { onRecovery: note('onRecovery') })
    const lock = await space.acquire('a')
    lock.onBlocking(note('onBlocking'))
    lock.onBlocking(() => Promise.reject(new Error('failed')))
    lock.signal.addEventListener('abort', note('abort'))
    const callbacks = { onBlocking: note('enqueue'), onCompletion: note('onCompletion') }
    await space.enqueue({ name: 'b', mode: 'EX', ...callbacks }).completion
  })
  await tenant.run('C', async () => {
    for (const name of ['a', 'b']) cluster.lockspace('s').enqueue({ name, mode: 'EX', alone: true })
    await expect.poll(() => seen).toHaveProperty('enqueue')
    nodes.tell(nodes.line(0), {
      kind: 'recovery',
      space: 's',
      epoch: 2,
      phase: 'done',
      lost: [],
    } as never)
    nodes.leave('n1')
    await expect.poll(() => seen).toHaveProperty('onLeaving')
    await cluster.close()
  })
  const ofB = [
    'onLeaving',
    'onClosed',
    'onRecovery',
    'onBlocking',
    'abort',
    'enqueue',
    'onCompletion',
  ]
  expect(seen).toEqual({
    onCallbackError: 'A',
    ...Object.fromEntries(ofB.map((name) => [name, 'B'])),
  })
})

test('a callback that is set twice runs once', async () => {
  const cluster = await new SeveralNodes(['n1']).connect()
  const ends: unknown[] = []
  const callback = (end: unknown) => ends.push(end)
  cluster.onClosed(callback)
  cluster.onClosed(callback)
  await cluster.close()
  expect(ends).toHaveLength(1)
})
