import { expect, test } from 'vitest'
import { readLine } from '../src/lines/read-line.ts'
import { LineReader } from '../src/serve/line-reader.ts'

const request = (more) => JSON.stringify({ kind: 'request', call: 4, lock: 5, name: 'a', ...more })

test('a line has names as text or as bytes, whole ranges, and values', () => {
  const end = '18446744073709551615'
  expect(readLine(request({ name: 'ü', spaceHex: '00FF', start: '0', end, label: null }))).toEqual({
    kind: 'request',
    call: 4,
    lock: 5,
    name: '\xc3\xbc',
    space: '\x00\xff',
    params: { range: { start: 0n, end: 2n ** 64n - 1n } },
  })
  const { params } = readLine('{"kind":"unlock","call":1,"lock":1,"value":"0aff"}')
  expect(params).toEqual({ value: Uint8Array.of(10, 255) })
})

test.for([
  [{ name: undefined }, 'request needs the field name'],
  [{ name: '' }, 'a name has 1 to 255 bytes'],
  [{ name: '\ud800' }, 'well-formed'],
  [{ nameHex: '61' }, 'not both'],
  [{ spaceHex: '6' }, 'two hexadecimal digits'],
  [{ mode: 'ex' }, 'mode must be one of NL, CR'],
  [{ noQueue: 'true' }, 'noQueue must be true or false'],
  [{ noqueue: true }, 'did you mean noQueue?'],
  [{ keep: true }, 'request has no field "keep"'],
  [{ start: '1' }, 'a range needs start and end'],
  [{ start: 0, end: 1 }, 'start must be a decimal text'],
  [{ start: '0', end: '18446744073709551616' }, 'end must be'],
  [{ timeoutMs: 0.5 }, 'timeoutMs must be a whole number'],
  [{ kind: 'constructor' }, 'the kind must be one of hello'],
])('a request with %j is refused with its numbers', ([more, words]) => {
  const reason = expect.stringContaining(words)
  expect(readLine(request(more))).toEqual({ kind: 'wrong', reason, call: 4, lock: 5 })
})

test.for(['null', '[]', '"x"', '{', '{"kind":"ping"}', '{"kind":"ping","sent":1,"__proto__":{}}'])(
  'the line %s is refused',
  (text) => expect(readLine(text)).toMatchObject({ kind: 'wrong' }),
)

function linesOf(...chunks) {
  const [reader, lines] = [new LineReader(), []]
  for (const chunk of chunks) {
    reader.add(Buffer.from(chunk))
    for (let line = reader.next(); line !== undefined; line = reader.next()) lines.push(line)
  }
  return lines.filter((line) => line !== 'blank').map((one) => one.reason ?? one.name ?? one.sent)
}

test('lines may come in pieces, with a byte order mark, with CR LF, and among blank lines', () => {
  const bytes = Buffer.from(
    '\ufeff{"kind":"hello","version":1,"name":"€"}\r\n\r\n{"kind":"ping","sent":1}\n',
  )
  expect(linesOf(...[...bytes].map((byte) => [byte]))).toEqual(['€', 1])
})

test('a long line is refused once, and the next one counts', () => {
  const ping = '{"kind":"ping","sent":1}'
  const tooLong = 'a line has at most 16384 bytes'
  expect(linesOf(`${ping.padEnd(16_384)}\n${ping.padEnd(16_385)}\n`)).toEqual([1, tooLong])
  expect(linesOf(...Array(50).fill('x'.repeat(9_000)), `${ping}\n${ping}\n`)).toEqual([tooLong, 1])
})

test('bytes that are no UTF-8 do not become another name', () => {
  expect(linesOf(Buffer.from(`${request({ name: 'é' })}\n`, 'latin1'))[0]).toContain('UTF-8')
})
