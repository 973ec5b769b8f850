import { expect, test, vi } from 'vitest'
import { ConnectError } from '../../src/base/errors.ts'
import { createPortOpener, type Dial } from '../../src/connection/dial.ts'

const delay = vi.hoisted(() => vi.fn<(ms: number) => Promise<void>>())
vi.mock('@holdfast/transport/timers', async (original) => ({
  ...(await original<object>()),
  delay,
  performance: { now: () => 0 },
}))

const away = new ConnectError([{ address: '', code: 'unreachable', detail: 'away', mayPass: true }])

/** The first pauses of a client that finds no node, in ms. None of them takes any time. */
async function pausesOf(count: number, wasConnected = false): Promise<readonly number[]> {
  const pauses: number[] = []
  const enough = new AbortController()
  delay.mockImplementation(async (ms) => {
    if (pauses.push(ms) === count) enough.abort('enough')
  })
  const dial = vi.fn<Dial>().mockResolvedValue({ at: 0 })
  const openPort = createPortOpener(['n1'], { patienceMs: Number.POSITIVE_INFINITY }, dial)
  if (wasConnected) await openPort(undefined)
  dial.mockRejectedValue(away)
  await expect(openPort(enough.signal)).rejects.toBe('enough')
  return pauses
}

test('clients that were refused together come back at different times, and ever later', async () => {
  const clients: (readonly number[])[] = []
  while (clients.length < 10) clients.push(await pausesOf(4))
  for (const pauses of clients) expect(pauses).toEqual([...new Set(pauses)].sort((a, b) => a - b))
  for (const round of [0, 1, 2, 3]) {
    expect(new Set(clients.map((pauses) => pauses[round])).size).toBeGreaterThan(1)
  }
})

test('a client that has lost its connection makes short pauses while it may still trust its locks', async () => {
  expect(Math.max(...(await pausesOf(6, true)))).toBeLessThan(400)
})
