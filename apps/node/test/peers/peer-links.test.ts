import { expect, test } from 'vitest'
import { PeerLinks } from '../../src/machine/peers/peer-links.ts'

const peer = { node: 'n2', id: 2, incarnation: '0123456789abcdef', address: 'sim://n2' }
const segment = (epoch: number) => ({ ack: 0, first: 1, messages: [{ epoch, message: epoch }] })

function linksOf(joined: { own: number; peer: number }) {
  const links = new PeerLinks()
  links.install([{ ...peer, joined: joined.peer }], 20, joined.own)
  return links
}

test("a message from before this node's admission stops the node, and is not delivered", () => {
  const links = linksOf({ own: 20, peer: 1 })
  expect(links.receive(peer, segment(17), 0)).toBe(false)
  expect(links.next()).toBeUndefined()
})

test("a message from before the peer's admission does not take a later one's place", () => {
  const links = linksOf({ own: 1, peer: 20 })
  expect([17, 20].map((epoch) => links.receive(peer, segment(epoch), 0))).toEqual([true, true])
  expect([links.next()?.message, links.next()]).toEqual([20, undefined])
})

test('a message of an older view that had both nodes is delivered', () => {
  const links = linksOf({ own: 17, peer: 17 })
  expect(links.receive(peer, segment(17), 0)).toBe(true)
  expect(links.next()?.message).toBe(17)
})
