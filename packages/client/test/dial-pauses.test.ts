import { expect, test, vi } from 'vitest'
import { createPortOpener, type Dial, dialOnce } from '../src/connection/dial.ts'

const delay = vi.hoisted(() => vi.fn<(ms: number) => Promise<void>>())
vi.mock('@holdfast/transport/timers', async (original) => ({
  ...(await original<object>()),
  delay,
  performance: { now: () => 0 },
}))

/** The first pauses of a client that finds no node, in ms. None of them takes any time. */
async function pausesOfOneClient(): Promise<readonly number[]> {
  const pauses: number[] = []
  const enough = new AbortController()
  delay.mockImplementation(async (ms) => {
    if (pauses.push(ms) === 4) enough.abort('enough')
  })
  const options = { token: 'the-token-of-all-clients', patienceMs: Number.POSITIVE_INFINITY }
  const dialing = createPortOpener(['ws://127.0.0.1:9'], options)(enough.signal)
  await expect(dialing).rejects.toBe('enough')
  return pauses
}

test('clients that were refused together come back at different times, and ever later', async () => {
  const clients: (readonly number[])[] = []
  while (clients.length < 10) clients.push(await pausesOfOneClient())
  for (const pauses of clients) expect(pauses).toEqual([...new Set(pauses)].sort((a, b) => a - b))
  for (const round of [0, 1, 2, 3]) {
    expect(new Set(clients.map((pauses) => pauses[round])).size).toBeGreaterThan(1)
  }
})

test('a client that has lost its connection makes short pauses while it may still trust its locks', async () => {
  const pauses: number[] = []
  const enough = new AbortController()
  delay.mockImplementation(async (ms) => {
    if (pauses.push(ms) === 6) enough.abort('enough')
  })
  const dial = vi.fn<Dial>(dialOnce)
  dial.mockResolvedValueOnce({ at: 0 } as Awaited<ReturnType<Dial>>)
  const options = { token: 'the-token-of-all-clients', patienceMs: Number.POSITIVE_INFINITY }
  const openPort = createPortOpener(['ws://127.0.0.1:9'], options, dial)
  await openPort(undefined)
  await expect(openPort(enough.signal)).rejects.toBe('enough')
  expect(Math.max(...pauses)).toBeLessThan(400)
})
