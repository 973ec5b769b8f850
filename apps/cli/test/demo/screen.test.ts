import { stripVTControlCharacters } from 'node:util'
import pc from 'picocolors'
import { expect, test } from 'vitest'
import { createScreen } from '../../src/story/screen.ts'

test.each([
  [80, '● n1  12 lines'],
  [8, '● n1  1'],
  // A terminal that does not know its width.
  [0, '● n1  12 lines'],
])('the live line does not wrap in a terminal of %d columns', (columns, shown) => {
  let written = ''
  const write = (text: string): void => {
    written += text
  }
  const stream = { columns, write } as unknown as NodeJS.WriteStream
  const paint = pc.createColors(true)
  const screen = createScreen({ stream, paint, isLive: true, elapsed: () => 0 })
  screen.watch(() => `${paint.green('● n1')}  12 lines`)
  screen.close()
  expect(stripVTControlCharacters(written).replaceAll('\r', '')).toBe(shown)
})
