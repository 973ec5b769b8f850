import { runInNewContext } from 'node:vm'
import { describe, expect, it } from 'vitest'
import { PlainError, visible, visibleJson } from '../src/internal.ts'

const HOSTILE = 'a\nb\r\x1b[2J\x7f\x85\x9b\u061c\u200e\u202e\u2066\u2028\u200d\u{e0041}\ud800'
const inJson = (value: unknown) => JSON.parse(JSON.stringify(value))

describe('visible', () => {
  it('escapes line breaks, C0, C1 and marks of direction, once', () => {
    const shown = 'a\\u{a}\\u{1b}[2J\\u{9b}\\u{202e}\\u{2028}b\\u{200d}'
    expect(visible('a\n\x1b[2J\x9b\u202e\u2028b\u200d')).toBe(shown)
    expect(visible(shown)).toBe(shown)
  })

  it.each(['Zoë 注文', 'می\u200cخواهم', '👩\u200d💻', 'C:\\new "x"'])('leaves %s', (text) => {
    expect(visible(text)).toBe(text)
  })

  it.each(['x\u200f\u200cy', 'a\u200d\u200d'])(
    'leaves nothing to escape in the JSON of %j',
    (text) => {
      expect(JSON.parse(visible(visibleJson(JSON.stringify(text))))).toBe(text)
    },
  )

  it('keeps the values and the layout of JSON', () => {
    const value = { [HOSTILE.replace('\u200d', '')]: [1] }
    const json = visibleJson(JSON.stringify(value, null, 2))
    expect(json).toMatch(/^\{\n[\n -~]+$/)
    expect(JSON.parse(json)).toEqual(value)
  })
})

describe('PlainError', () => {
  it('has a line for each item of a list, and no other', () => {
    expect(new PlainError(['a\nb', 'c']).message).toBe('a\\u{a}b\nc')
  })

  it('gives its fields and its causes to JSON, but no other field of a foreign error', () => {
    const root = runInNewContext('new RangeError("far")')
    const cause = Object.assign(new Error('no', { cause: root }), { code: 'E', password: 'x' })
    const error = Object.assign(new PlainError('lost', { cause }), {
      code: 'c',
      tokens: [2n ** 64n],
    })
    expect(inJson(error)).toEqual({
      name: 'Error',
      code: 'c',
      message: 'lost',
      tokens: ['18446744073709551616'],
      cause: {
        name: 'Error',
        code: 'E',
        message: 'no',
        cause: { name: 'RangeError', message: 'far' },
      },
    })
  })

  const circle = new Error('round')
  circle.cause = circle
  const chain = Array.from({ length: 20_000 }).reduce((cause) => ({ cause }), 1n)

  it.each([
    ['a bigint', 1n],
    ['a symbol', Symbol('why')],
    ['an object with a function', { retry: () => undefined }],
    ['an error with such a cause', new Error('outer', { cause: Promise.resolve() })],
    ['a circle', circle],
    ['a long chain', chain],
  ])('is copied with %s as its cause', (_, cause) => {
    const error = new PlainError('failed', { cause })
    expect(error.cause === cause).toBe(true)
    expect(inJson(error).message).toBe('failed')
    expect(structuredClone(error).message).toBe('failed')
    error.cause = 'another'
    expect(error.cause).toBe('another')
  })

  it('keeps an error as its cause in a clone', () => {
    const clone = structuredClone(new PlainError('failed', { cause: new TypeError('why') }))
    expect(clone.cause).toEqual(new TypeError('why'))
  })
})
