import { channel } from 'node:diagnostics_channel'
import { connect } from '@holdfast/client'
import { afterAll, describe, expect, onTestFinished, test } from 'vitest'
import { createNode } from '../../src/index.ts'

const token = 'a-token-for-the-clients'
const node = await createNode({ name: 'n1', listen: { port: 0 }, clientToken: token })
afterAll(() => node.close())

/** What the channels publish from now on, in words. */
function listen() {
  const heard: string[] = []
  const channels = {
    start: 'tracing:holdfast:acquire:start',
    done: 'tracing:holdfast:acquire:asyncEnd',
    release: 'holdfast:release',
    lost: 'holdfast:lost',
  }
  for (const [word, id] of Object.entries(channels)) {
    const note = ({ lockspace, name, mode, token, outcome, reason }) => {
      const words = [word, `${lockspace}/${name}`, mode, outcome ?? reason, token && 'token']
      heard.push(words.filter(Boolean).join(' '))
    }
    channel(id).subscribe(note)
    onTestFinished(() => void channel(id).unsubscribe(note))
  }
  return heard
}

describe.each([
  ['an embedded program', () => node.connect()],
  ['a program on a connection', () => connect(node.address, { token })],
])('%s', (_, open) => {
  test('publishes one wait and one release for each use of a lock', async () => {
    await using cluster = await open()
    const heard = listen()
    const space = cluster.lockspace('größe')
    for (const options of [{}, { keep: true }, { keep: true }])
      await space.request('a', options, () => 0)
    const use = ['start größe/a EX', 'done größe/a EX granted token', 'release größe/a EX token']
    expect(heard.splice(0)).toEqual([...use, ...use, ...use])
    const handle = space.enqueue({ name: 'b', mode: 'PR' })
    await handle.completion
    await handle.unlock()
    expect(heard).toEqual(['start größe/b PR', 'done größe/b PR granted', 'release größe/b PR'])
  })

  test('publishes each other outcome, and a loss', async () => {
    await using cluster = await open()
    const space = cluster.lockspace('s')
    const { handle } = await space.acquire('a')
    const heard = listen()
    await space.tryAcquire('a')
    await expect(space.acquire('a', { timeoutMs: 1 })).rejects.toThrow()
    await expect(space.acquire('a', { signal: AbortSignal.timeout(1) })).rejects.toThrow()
    await expect(space.acquire('')).rejects.toThrow(TypeError)
    await cluster.revoke(`${handle.session}#${handle.number}`)
    await expect.poll(() => handle.held).toBe(false)
    expect(heard.filter((one) => !one.startsWith('start'))).toEqual([
      'done s/a EX denied',
      'done s/a EX timed-out',
      'done s/a EX cancelled',
      'done s/ EX failed',
      'lost s/a EX revoked token',
    ])
  })
})
