import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import type { Cluster } from '../src/cluster/cluster.ts'
import { type LockManager, webLocks } from '../src/web-locks/index.ts'
import { createEngineNode, type EngineNode } from './support/engine-node.ts'
import { SeveralNodes } from './support/several-nodes.ts'

let node: EngineNode
let clusters: Cluster[]
/** Two programs. */
let here: LockManager
let there: LockManager

beforeEach(async () => {
  node = createEngineNode()
  clusters = await Promise.all([node.connect(), node.connect()])
  ;[here, there] = clusters.map((cluster) => webLocks(cluster)) as [LockManager, LockManager]
})
afterEach(async () => {
  await Promise.all(clusters.map((cluster) => cluster.close({ drainMs: 0 })))
})

/** Holds a lock until `release` is called. */
async function hold(locks: LockManager, name: string, options = {}) {
  const { promise, resolve: release } = Promise.withResolvers<string>()
  const granted = Promise.withResolvers<void>()
  const ended = locks.request(name, options, () => {
    granted.resolve()
    return promise
  })
  // A test that expects it to fail looks at `ended`.
  ended.catch(() => undefined)
  await granted.promise
  return { ended, release }
}

describe('a web lock', () => {
  test('keeps others out until the callback has ended, in whatever program they are', async () => {
    const holder = await hold(here, 'jobs')
    expect(await there.request('jobs', { ifAvailable: true }, (lock) => lock)).toBeNull()
    const order: string[] = []
    const waiting = there.request('jobs', ({ name, mode }) => order.push(`${name}, ${mode}`))
    order.push('end')
    holder.release('done')
    await waiting
    expect(await holder.ended).toBe('done')
    expect(order).toEqual(['end', 'jobs, exclusive'])
  })

  test('is granted in the order of the requests, whatever their names and options are', async () => {
    const order: number[] = []
    const { signal } = new AbortController()
    const each = [
      {},
      { signal },
      { ifAvailable: true },
      { steal: true },
      { mode: 'shared' },
    ] as const
    const requests = Array.from({ length: 50 }, (_, at) =>
      here.request(`name ${at}`, each[at % each.length] ?? {}, () => order.push(at)),
    )
    await Promise.all(requests)
    expect(order).toEqual(order.toSorted((a, b) => a - b))
  })

  test('and its manager look like the interfaces of Web IDL', async () => {
    const lock = await here.request('jobs', (granted) => granted)
    for (const [made, name, members] of [
      [here, 'LockManager', ['request', 'query']],
      [lock, 'Lock', ['name', 'mode', 'signal', 'token']],
    ] as const) {
      const type = made.constructor
      expect([type.name, type.length]).toEqual([name, 0])
      // It is a constructor, which always throws.
      expect(Reflect.construct(Object, [], type)).toBeInstanceOf(type)
      expect(() => Reflect.construct(type, [])).toThrow(TypeError)
      expect(made).toBeInstanceOf(type)
      expect(String(made)).toBe(`[object ${name}]`)
      const seen: string[] = []
      for (const member in made) seen.push(member)
      expect(seen.sort()).toEqual(members.toSorted())
    }
  })

  test('calls its callback with one argument, and with nothing as `this`', async () => {
    const calls: unknown[] = []
    function callback(this: unknown, ...given: unknown[]): void {
      calls.push([this, given.length])
    }
    const holder = await hold(here, 'jobs')
    await there.request('jobs', { ifAvailable: true }, callback)
    holder.release('done')
    await there.request('jobs', callback)
    expect(calls).toEqual([
      [undefined, 1],
      [undefined, 1],
    ])
  })

  test('ends the promise with the very thing that the callback threw', async () => {
    const then = vi.fn()
    for (const thrown of [new Error('mine'), 'text', undefined, { then }]) {
      const ended = await Promise.allSettled([
        here.request('jobs', () => {
          throw thrown
        }),
        here.request('jobs', async () => Promise.reject(thrown)),
      ])
      expect(ended.map((end) => 'reason' in end && Object.is(end.reason, thrown))).toEqual([
        true,
        true,
      ])
    }
    expect(then).not.toHaveBeenCalled()
    expect(await there.request('jobs', { ifAvailable: true }, (lock) => lock?.name)).toBe('jobs')
  })

  test('has a token when it is exclusive', async () => {
    const first = await here.request('jobs', (lock) => lock?.token)
    const second = await there.request('jobs', { steal: true }, (lock) => lock?.token)
    expect(second).toBeGreaterThan(first ?? Number.NaN)
    expect(await here.request('jobs', { mode: 'shared' }, (lock) => lock?.token)).toBeUndefined()
  })

  test('belongs to its lockspace', async () => {
    await here.request('jobs', async () => {
      const other = webLocks(clusters[1] as Cluster, 'others')
      expect(await other.request('jobs', { ifAvailable: true }, (lock) => lock?.name)).toBe('jobs')
    })
  })
})

describe('a request with a signal', () => {
  test('rejects with its reason at once, and leaves nothing behind', async () => {
    const holder = await hold(here, 'jobs')
    const before = node.lockCount
    for (const reason of ['my reason', undefined]) {
      const controller = new AbortController()
      const request = there.request('jobs', { signal: controller.signal }, () => 'ran')
      await there.query()
      controller.abort(reason)
      await expect(request).rejects.toBe(controller.signal.reason)
    }
    await there.query()
    await expect.poll(() => node.lockCount).toBe(before + 1)
    holder.release('done')
  })

  test('rejects while no node can be reached', async () => {
    node.isReachable = false
    node.cut()
    const controller = new AbortController()
    const request = here.request('jobs', { signal: controller.signal }, () => 'ran')
    controller.abort('enough')
    await expect(request).rejects.toBe('enough')
  })

  test('does not care for it once the lock is granted', async () => {
    const controller = new AbortController()
    const { signal } = controller
    const holder = await hold(here, 'jobs', { signal })
    controller.abort()
    holder.release('done')
    expect(await holder.ended).toBe('done')
  })
})

describe('a stolen lock', () => {
  test('rejects with an AbortError, in whatever program it is, and its callback hears of it', async () => {
    let heard: unknown
    const granted = Promise.withResolvers<void>()
    const robbed = here.request('jobs', ({ signal }) => {
      granted.resolve()
      return new Promise(() => signal.addEventListener('abort', () => (heard = signal.reason)))
    })
    const outcome = robbed.catch((error: unknown) => error)
    await granted.promise
    expect(await there.request('jobs', { steal: true }, ({ mode }) => mode)).toBe('exclusive')
    const error = await outcome
    expect(error).toBeInstanceOf(DOMException)
    expect(error).toMatchObject({ name: 'AbortError', cause: { message: /somebody stole/ } })
    expect(heard).toBe(error)
  })

  test('is stolen with the call in the program that holds it, however soon its callback ends', async () => {
    const fail = (): string => {
      throw new Error('mine')
    }
    for (const callback of [() => 'done', fail]) {
      const robbed = here.request('jobs', callback)
      const thief = here.request('jobs', { steal: true }, () => 'stolen')
      await expect(robbed).rejects.toMatchObject({ name: 'AbortError' })
      expect(await thief).toBe('stolen')
    }
    expect(await here.request('jobs', () => 'free')).toBe('free')
  })

  test('goes to the thief before those who wait, even if its callback ends at the same time', async () => {
    const order: string[] = []
    const holder = await hold(here, 'jobs')
    const waiting = here.request('jobs', () => order.push('waiting'))
    await here.query()
    holder.release('done')
    const thief = here.request('jobs', { steal: true }, () => order.push('thief'))
    await expect(holder.ended).rejects.toMatchObject({ name: 'AbortError' })
    await Promise.all([thief, waiting])
    expect(order).toEqual(['thief', 'waiting'])
  })

  test('goes to the last thief, and then to those who waited before', async () => {
    const order: string[] = []
    const holder = await hold(here, 'jobs')
    const waiting = here.request('jobs', () => order.push('waiting'))
    const first = await hold(there, 'jobs', { steal: true })
    const second = await hold(here, 'jobs', { steal: true })
    const third = there.request('jobs', { steal: true }, () => order.push('third'))
    await Promise.all([waiting, third])
    expect(order).toEqual(['third', 'waiting'])
    for (const { ended } of [holder, first, second]) {
      await expect(ended).rejects.toThrow('The operation was aborted')
    }
  })
})

describe('query', () => {
  test('tells what is held and what waits, of all programs', async () => {
    const exclusive = await hold(here, 'jobs')
    const shared = await hold(there, 'readers', { mode: 'shared' })
    const first = there.request('jobs', () => 0)
    await there.query()
    const second = here.request('jobs', { mode: 'shared' }, () => 0)
    const { held, pending } = await here.query()
    const [mine, other] = held.map(({ clientId }) => clientId)
    expect(mine).not.toBe(other)
    expect(held).toEqual([
      { name: 'jobs', mode: 'exclusive', clientId: mine },
      { name: 'readers', mode: 'shared', clientId: other },
    ])
    expect(pending).toEqual([
      { name: 'jobs', mode: 'exclusive', clientId: other },
      { name: 'jobs', mode: 'shared', clientId: mine },
    ])
    for (const { release } of [exclusive, shared]) release('done')
    await Promise.all([first, second])
    expect(await there.query()).toEqual({ held: [], pending: [] })
  })

  test('gives names back as they are', async () => {
    const names = [
      '',
      'größe',
      'a\0b',
      '\ud800',
      '\udc00\ud800',
      '\ufffd',
      'é'.repeat(127),
      '\uffff',
    ]
    const holders = await Promise.all(names.map((name) => hold(here, name)))
    const { held } = await there.query()
    expect(held.map(({ name }) => name).sort()).toEqual(names.toSorted())
    for (const { release } of holders) release('done')
  })

  test('may have a name of any length, which all programs see', async () => {
    const [long, other] = ['x'.repeat(100_000), `${'x'.repeat(99_999)}y`]
    const holder = await hold(here, long)
    expect(await there.request(other, { ifAvailable: true }, (lock) => lock?.name)).toBe(other)
    expect(await there.request(long, { ifAvailable: true }, (lock) => lock)).toBeNull()
    expect((await here.query()).held).toMatchObject([{ name: long }])
    expect((await there.query()).held).toMatchObject([{ name: long }])
    holder.release('done')
  })

  test('shows a long name while it waits or is stolen, and leaves no lock behind', async () => {
    const name = `${'é'.repeat(300)}\ud800`
    const holder = await hold(here, name, { steal: true })
    const impatience = new AbortController()
    const waiting = here.request(name, { signal: impatience.signal }, () => undefined)
    await here.query()
    expect(await there.query()).toMatchObject({ held: [{ name }], pending: [{ name }] })
    impatience.abort()
    holder.release('done')
    await Promise.allSettled([waiting, holder.ended])
    const names = async () => (await clusters[0]?.locks())?.map(({ resource }) => resource.name)
    await expect.poll(names).toEqual(['all', 'all'])
  })

  test('costs the pieces of a long name once, however many requests wait', async () => {
    const name = 'x'.repeat(2_000)
    const holder = await hold(here, name)
    const before = node.lockCount
    const others = [hold(here, name), hold(here, name)] as const
    await here.query()
    expect(node.lockCount).toBe(before + 2)
    holder.release('done')
    const next = await others[0]
    await holder.ended
    expect(await there.query()).toMatchObject({ held: [{ name }], pending: [{ name }] })
    next.release('done')
    ;(await others[1]).release('done')
    await expect.poll(() => node.lockCount).toBe(before - 10)
  })
})

describe('when the session is lost', () => {
  test('a held lock rejects and says why, and a waiting request goes on', async () => {
    const holder = await hold(here, 'jobs')
    const waiting = there.request('jobs', () => 'granted')
    await there.query()
    node.cut()
    await expect(holder.ended).rejects.toThrow('lost: connection-lost (the cable was cut)')
    expect(await waiting).toBe('granted')
  })

  test('requests wait for a node in their order, and calls that must not wait give up', async () => {
    node.refusals = Number.MAX_SAFE_INTEGER
    node.cut()
    const order: string[] = []
    const { signal } = new AbortController()
    const first = here.request('a', { signal }, () => order.push('with a signal'))
    const impatient = [here.request('b', { ifAvailable: true }, () => 0), here.query()]
    const requests = Promise.allSettled([
      first,
      here.request('c', () => order.push('plain')),
      here.request('d', { steal: true }, () => order.push('thief')),
    ])
    const failed = { reason: { code: 'connect-failed' } }
    expect(await Promise.allSettled(impatient)).toMatchObject([failed, failed])
    await expect(here.query(), 'behind the thief').rejects.toMatchObject(failed.reason)
    node.refusals = 3
    await requests
    expect(order).toEqual(['with a signal', 'plain', 'thief'])
  })

  test('by `close`, a waiting request rejects', async () => {
    await hold(here, 'jobs')
    const waiting = there.request('jobs', () => 'granted')
    await there.query()
    await clusters[1]?.close()
    await expect(waiting).rejects.toMatchObject({ code: 'session-closed' })
  })
})

describe('wrong arguments reject', () => {
  const run = () => 'ran'
  const wrong: readonly (readonly [string, unknown[], string])[] = [
    ['nothing', [], 'TypeError'],
    ['no callback', ['jobs'], 'TypeError'],
    ['options without a callback', ['jobs', {}], 'TypeError'],
    ['a callback in the wrong place', ['jobs', run, {}], 'TypeError'],
    ['options that are no object', ['jobs', 'shared', run], 'TypeError'],
    ['a symbol as the name', [Symbol('jobs'), run], 'TypeError'],
    ['a mode that there is not', ['jobs', { mode: 'EX' }, run], 'TypeError'],
    ['null as the mode', ['jobs', { mode: null }, run], 'TypeError'],
    ['a signal that is none', ['jobs', { signal: {} }, run], 'TypeError'],
    ['a name with a hyphen first', ['-jobs', run], 'NotSupportedError'],
    ['steal, ifAvailable', ['jobs', { steal: true, ifAvailable: 1 }, run], 'NotSupportedError'],
    ['steal, shared', ['jobs', { steal: true, mode: 'shared' }, run], 'NotSupportedError'],
    [
      'steal, signal',
      ['jobs', { steal: true, signal: AbortSignal.abort() }, run],
      'NotSupportedError',
    ],
    [
      'ifAvailable, signal',
      ['jobs', { ifAvailable: true, signal: AbortSignal.abort() }, run],
      'NotSupportedError',
    ],
  ]

  test.each(wrong)('%s', async (_, given, name) => {
    const request = here.request.bind(here) as (...given: unknown[]) => Promise<unknown>
    await expect(request(...given)).rejects.toMatchObject({ name })
    expect(node.lockCount).toBe(0)
  })

  test('and what can be converted is', async () => {
    const request = here.request.bind(here) as (...given: unknown[]) => Promise<unknown>
    const name = (lock: unknown): unknown => (lock as { name: unknown }).name
    expect(await request(42, name)).toBe('42')
    expect(await request('jobs', null, name)).toBe('jobs')
    expect(await request('jobs', undefined, name, 'more')).toBe('jobs')
  })
})

test('the signal tells of the loss at once when the callback has blocked the event loop for too long', async () => {
  const nodes = new SeveralNodes(['n1'])
  await using cluster = await nodes.connect({ portsMax: 1 })
  let wasAborted = false
  const request = webLocks(cluster).request('a', (lock) => {
    nodes.skipped += nodes.leaseMs
    wasAborted = lock.signal.aborted
  })
  await expect(request).rejects.toMatchObject({ code: 'lock-lost' })
  expect(wasAborted).toBe(true)
})

test('query asks again when locks may be missing from its list', async () => {
  const { release } = await hold(there, 'a')
  const [cluster] = clusters as [Cluster]
  vi.spyOn(cluster, 'locks').mockImplementationOnce(async function* (query) {
    query?.onPartial?.()
    yield* []
  })
  expect((await here.query()).held).toMatchObject([{ name: 'a' }])
  release('done')
})
