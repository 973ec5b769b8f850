import { createLink } from '@holdfast/transport/link'
import { expect, test } from 'vitest'

test('a peer that acknowledges nothing gets the whole window again only once', () => {
  const link = createLink()
  for (let message = 0; message < 100; message += 1) link.push(1, message)
  const next = () => link.flush(link.deadline() ?? 0)?.messages.length
  expect([next(), next(), next(), next()]).toEqual([100, 100, 16, 16])
  link.receive({ ack: 16, first: 1, messages: [] }, link.deadline() - 1)
  expect([next(), next()]).toEqual([84, 16])
  link.reconnected()
  expect(next()).toBe(84)
})
