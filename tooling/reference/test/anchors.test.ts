import { expect, test } from 'vitest'
import { anchorsOf, relink } from '../src/anchors.ts'

const PAGE = '### Client\n\n#### lock()\n\n### Lock\n'

test('a name gets the number that GitHub gives to a repeated heading', () => {
  expect(Object.fromEntries(anchorsOf(PAGE))).toEqual({ Client: 'client', Lock: 'lock-1' })
})

test('a link to a name follows its anchor, and any other stays', () => {
  const links = '[`Lock`](client.md#lock), [`Mode`](client.md#mode)'
  expect(relink(links, () => anchorsOf(PAGE))).toBe(
    '[`Lock`](client.md#lock-1), [`Mode`](client.md#mode)',
  )
})
