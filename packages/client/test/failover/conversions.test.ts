/** Conversions end as they would without a move, or tell that they may not have. */
import { describe, expect, test } from 'vitest'
import { SeveralNodes, until } from '../support/several-nodes.ts'

const limits = { pingMsMax: 20 }
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)

/** A program on `n1`, which moves to `n2`, and another one on `n3`. */
async function twoPrograms() {
  const nodes = new SeveralNodes(['n1', 'n3', 'n2'])
  nodes.outliveMs = 60_000
  const clusters = [
    await nodes.connect({ portsMax: 3, limits }),
    await nodes.connect({ portsMax: 1, limits }),
  ] as const
  return {
    nodes,
    mine: clusters[0].lockspace('s'),
    theirs: clusters[1].lockspace('s'),
    [Symbol.asyncDispose]: async () => void (await Promise.all(clusters.map((one) => one.close()))),
  }
}

async function untilHeard(nodes: SeveralNodes, line: number, kind: string): Promise<void> {
  await until(() => nodes.line(line).calls.some((call) => call.kind === kind))
}

describe('a conversion right behind a down-conversion', () => {
  test('is carried out when both come during a move', async () => {
    await using play = await twoPrograms()
    const { nodes, mine, theirs } = play
    const lock = await mine.acquire('a', { useValue: true })
    nodes.stalls = (_, { kind }) => kind === 'replay'
    nodes.leave('n1')
    await until(() => nodes.stalled.length > 0)
    const both = Promise.all([lock.convert('NL'), lock.convert('EX')])
    nodes.goOn()
    await both
    expect([lock.mode, await theirs.tryAcquire('a')]).toEqual(['EX', undefined])
  })

  test('does not make the first one write its value a second time', async () => {
    await using play = await twoPrograms()
    const { nodes, mine, theirs } = play
    const lock = await mine.acquire('a', { useValue: true })
    const turn = theirs.request('a', { useValue: true }, (held) =>
      held.unlock({ value: bytes('2') }),
    )
    await untilHeard(nodes, 1, 'request')
    nodes.stalls = ({ node }, { kind }) => node === 'n1' && kind === 'completion'
    const both = Promise.all([lock.convert('NL', { value: bytes('1') }), lock.convert('EX')])
    await turn
    nodes.breakOff(nodes.line(0))
    await both
    expect(lock.value?.bytes).toEqual(bytes('2'))
  })
})

test('a conversion from PW to EX whose answer was lost still reads the value, and writes none', async () => {
  await using play = await twoPrograms()
  const { nodes, mine } = play
  const lock = await mine.acquire('a', { mode: 'PW', useValue: true })
  nodes.stalls = ({ node }, { kind }) => node === 'n1' && kind === 'completion'
  const terms = { alternateCW: true, useValue: true, value: bytes('only for CW') }
  const converting = lock.handle.convert('EX', terms)
  await until(() => nodes.stalled.length > 0)
  nodes.breakOff(nodes.line(0))
  expect(await converting).toMatchObject({ outcome: 'granted', mode: 'EX', value: { sequence: 0 } })
})

test('a conversion that was demoted before a move says so', async () => {
  await using play = await twoPrograms()
  const { nodes, mine, theirs } = play
  const lock = await mine.acquire('a', { mode: 'PR' })
  const other = await theirs.acquire('a', { mode: 'PR' })
  const up = other.convert('EX')
  await untilHeard(nodes, 1, 'convert')
  const demoting = lock.handle.convert('EX', { demote: true })
  await up
  nodes.leave('n1')
  await until(() => nodes.moves === 1)
  await other.unlock()
  expect(await demoting).toMatchObject({ outcome: 'granted', demoted: true })
})

test('a denied conversion does not name its own lock as the holder', async () => {
  // The lists of these nodes call each of them `engine`.
  const nodes = new SeveralNodes(['engine'])
  await using cluster = await nodes.connect({ portsMax: 1 })
  const lock = await cluster.lockspace('s').acquire('a', { mode: 'PR' })
  await using others = await nodes.connect({ portsMax: 1 })
  const other = await others.lockspace('s').acquire('a', { mode: 'PR' })
  nodes.stalls = (line, { kind }) => line === nodes.line(0) && kind === 'completion'
  const up = lock.convert('EX', { noQueue: true })
  await until(() => nodes.stalled.length > 0)
  await other.unlock()
  nodes.goOn()
  await expect(up).rejects.toThrow(/not to wait$/)
})
