import { describe, expect, it } from 'vitest'
import { type BadLink, minimumVertexCover } from '../../src/rules/vertex-cover.ts'

/** Whom to remove so that all who stay can talk to each other. The later a name, the less it is worth. */
const all = 'abcdefghijklmnop'
const worth = (node: string): number => 100 - all.indexOf(node)
const links = (text: string): readonly BadLink[] =>
  text.split(' ').map((pair): BadLink => [pair.charAt(0), pair.charAt(1)])

/** With `precious` for a node that should stay. */
function cut(
  text: string,
  isAllowed: (removed: readonly string[]) => boolean = () => true,
  precious = '',
): string {
  const removed = minimumVertexCover({
    links: links(text),
    worth: (node) => (node === precious ? 1000 : worth(node)),
    isAllowed,
  })
  return removed.length === 0 ? 'nobody' : [...removed].sort().join('')
}

describe('the smallest cut', () => {
  it('removes the fewest nodes, and among those the least worthy', () => {
    expect(cut('ab')).toBe('b')
    expect(cut('ab ac ad')).toBe('a')
    expect(cut('ab cd')).toBe('bd')
    expect(cut('ab bc ca')).toBe('bc')
    expect(cut('ab', () => true, 'b')).toBe('a')
    expect(cut('ac bc', () => true, 'c')).toBe('c')
    expect(cut('ab cb ad bd cd', () => true, 'd')).toBe('bd')
  })

  it('removes others, or more, when the best set is not allowed', () => {
    expect(cut('ab', (removed) => !removed.includes('b'))).toBe('a')
    expect(cut('ab ac ad', (removed) => !removed.includes('a'))).toBe('bcd')
    expect(cut('ab', () => false)).toBe('nobody')
  })

  it('is empty when all links are good', () => {
    expect(minimumVertexCover({ links: [], worth, isAllowed: () => true })).toEqual([])
  })

  it('is exact for twelve nodes with bad links, and may be larger than needed for more', () => {
    expect(cut('ab ac ad ae af bg ch di ej fk fl')).toBe('bcdef')
    expect(cut('ab ac ad ae af ag bh ci dj ek fl gm')).toBe('ahijklm')
  })

  it('is found without trying all sets when many links are bad', () => {
    expect(cut('ab ac ad ae af ag ah ai aj ak al am an')).toBe('a')
    expect(cut('ab cd ef gh ij kl mn')).toBe('bdfhjln')
    expect(cut('ab cd ef gh ij kl mn', () => true, 'b')).toBe('adfhjln')
    expect(cut('ab cd ef gh ij kl mn', () => false)).toBe('nobody')
    expect(cut('ab ac ad ef eg hi jk lm no')).toBe('aeikmo')
  })
})
