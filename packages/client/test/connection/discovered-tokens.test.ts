import { readLoopbackToken } from '@holdfast/transport-ws/internal'
import { beforeEach, expect, test, vi } from 'vitest'
import { createOtherNodes } from '../../src/connection/node-discovery.ts'

vi.mock('@holdfast/transport-ws/internal', { spy: true })

const [own, other] = ['ws://127.0.0.1:1', 'ws://127.0.0.1:2']
const read = vi.mocked(readLoopbackToken)
const learn = (others, joined, addresses = [own, other]) => {
  const members = addresses.map((address) => ({ node: address, address, joined }))
  return others.learn({ node: own, members }, AbortSignal.abort())
}

beforeEach(() => void read.mockReset().mockResolvedValue('new'))

test('a member that comes back while its token file hangs keeps its last token', async () => {
  const others = createOtherNodes(own, {})
  await learn(others, 1)
  await learn(others, 1, [own])
  read.mockReturnValue(new Promise(() => undefined))
  void learn(others, 3)
  expect(others.tokens.get(other)).toBe('new')
})

test('the thread reads tokens only when a member has joined since its program read them', async () => {
  const others = createOtherNodes(own, {}, new Map([[other, 'old']]), 2)
  await learn(others, 2)
  expect(read).not.toHaveBeenCalled()
  await learn(others, 3)
  expect(others.tokens.get(other)).toBe('new')
})
