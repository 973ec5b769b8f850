/** Files and variables as editors, Windows and containers give them. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { readPemFile, readTextStream } from '@holdfast/driver/internal'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { readAccess } from '../../src/access/access.ts'
import { assertName } from '../../src/io/name-argument.ts'
import { readLine } from '../../src/shell/json-line.ts'
import { folderOfTest } from '../support/folder.ts'
import { startCommand } from '../support/running.ts'

async function saved(content: string | Buffer): Promise<string> {
  const path = join(await folderOfTest(), 'file')
  await writeFile(path, content)
  return path
}

async function accessOf(environment: NodeJS.ProcessEnv, flags = {}) {
  const warnings: string[] = []
  const access = await readAccess(flags, environment, (sentence) => warnings.push(sentence))
  return { ...access, warnings }
}

const ofSettings = async (content: string | Buffer) =>
  accessOf({ HOLDFAST_CLIENT_SETTINGS: await saved(content) })

const crlf = (text: string) => text.replaceAll('\n', '\r\n')
const PEM = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n'

describe.each([
  ['UTF-8 with a mark', (text: string) => Buffer.from(`\ufeff${crlf(text)}`)],
  ['CR alone', (text: string) => Buffer.from(text.replaceAll('\n', '\r'))],
])('%s', (_, encode) => {
  test('settings, token and authority', async () => {
    const [token, ca] = [await saved(encode('Secret\n')), await saved(encode(PEM))]
    const text = `HOLDFAST_ADDRESS=n1\nHOLDFAST_CLIENT_TOKEN_FILE=${token}\nHOLDFAST_TLS_CA=${ca}\n`
    expect(await ofSettings(encode(text))).toEqual({
      addresses: ['wss://n1:7400'],
      cluster: 'holdfast',
      token: 'Secret',
      tokenFile: token,
      ca: PEM,
      caFile: ca,
      warnings: [],
    })
  })

  test('a script that comes byte by byte', async () => {
    const bytes = Readable.from([...encode('request Größe😀')].map((byte) => Buffer.of(byte)))
    expect((await Array.fromAsync(readTextStream(bytes))).join('')).toBe('request Größe😀')
  })
})

test.each([
  'export HOLDFAST_ADDRESS="n1 n2" # both',
  "  holdfast_address = 'n1,\n n2'  ",
  'set HOLDFAST_ADDRESS=n1; n2',
  '$env:HOLDFAST_ADDRESS = "n1, n2"',
  Buffer.from('# für alle\n\nHOLDFAST_ADDRESS=n1,n2', 'latin1'),
])('reads the settings %j', async (text) => {
  const addresses = ['wss://n1:7400', 'wss://n2:7400']
  expect(await ofSettings(text)).toMatchObject({ addresses, warnings: [] })
})

test.each([
  ['HOLDFAST_ADDRESS: n1', /^line 2 of .* is not NAME=value/],
  ['HOLDFAST_ADRESS=n1', /does not read HOLDFAST_ADRESS \(did you mean HOLDFAST_ADDRESS\?\)$/],
  ['HOLDFAST_CLUSTER=b', /^HOLDFAST_CLUSTER is given again in line 2/],
  ['HOLDFAST_CLIENT_TOKEN=a#b', /# begins a comment; put HOLDFAST_CLIENT_TOKEN in quotes$/],
])('warns of the line %s', async (line, warning) => {
  const { warnings } = await ofSettings(`HOLDFAST_CLUSTER=a\n${line}\n`)
  expect(warnings).toEqual([expect.stringMatching(warning)])
})

test('the token is that of the flag, of HOLDFAST_ACCESS_TOKEN, or else of the node', async () => {
  const tokenFile = await saved(Buffer.from('filed'))
  const ofNode = { HOLDFAST_CLIENT_TOKEN: 'admin', HOLDFAST_CLIENT_TOKEN_FILE: '/nowhere' }
  const own = { ...ofNode, HOLDFAST_ACCESS_TOKEN: 'own' }
  const filed = { token: 'filed', tokenFile, warnings: [] }
  expect(await accessOf(own)).toMatchObject({ token: 'own', warnings: [] })
  expect(await accessOf(own, { tokenFile })).toMatchObject(filed)
  expect(await accessOf({ ...ofNode, HOLDFAST_ACCESS_TOKEN_FILE: tokenFile })).toMatchObject(filed)
  expect(
    await accessOf({ HOLDFAST_ACCESS_TOKEN: '', HOLDFAST_CLIENT_TOKEN_FILE: tokenFile }),
  ).toMatchObject(filed)
})

test('trims variables, and warns of those that count for nothing', async () => {
  const environment = {
    HOLDFAST_CLUSTER: 'Shop\r',
    HOLDFAST_CLIENT_TOKEN: 'Secret\n',
    HOLDFAST_PORT: 'tcp://10.0.0.1:7400',
    HOLDFAST_SERVICE_HOST: '10.0.0.1',
    HOLDFAST_LOCK: 'outer',
    HOLDFAST_TOKEN: '7',
  }
  const access = { cluster: 'Shop', token: 'Secret', warnings: [] }
  expect(await accessOf(environment)).toMatchObject(access)
  const wrong = { HOLDFAST_PORT: '7401', HOLDFAST_TOKEN: 'x', HOLDFAST_CLIENT_SETTINGS: 'a.env' }
  expect((await accessOf(wrong, { address: 'n1' })).warnings).toEqual([
    'this command does not read HOLDFAST_PORT, HOLDFAST_TOKEN (did you mean HOLDFAST_ACCESS_TOKEN?)',
    'HOLDFAST_CLIENT_SETTINGS is not read: you gave an address, a token or a cluster',
  ])
})

test.each([
  ['HOLDFAST_CLIENT_SETTINGS', 'HOLDFAST_TLS_CA=/schl\xfcssel', /line 1 .* Latin-1/],
  ['HOLDFAST_CLIENT_SETTINGS', '\xff\xfeH\0O\0', /no text in UTF-8: save it as UTF-8/],
  ['HOLDFAST_CLIENT_TOKEN_FILE', 's\0e\0c\0', /no text in UTF-8/],
  ['HOLDFAST_TLS_CA', '\xfe\xff\0-\0-', /no text in UTF-8/],
  ['HOLDFAST_CLIENT_TOKEN_FILE', '\n', /is empty/],
  ['HOLDFAST_CLIENT_TOKEN_FILE', '# ours\nsecret', /has several words or lines/],
  ['HOLDFAST_TLS_CA', 'AAAA', /is not in the form PEM/],
])('names what is wrong with the file of %s: %j', async (name, content, cause) => {
  const path = await saved(Buffer.from(content, 'latin1'))
  await expect(accessOf({ [name]: path })).rejects.toThrow(cause)
})

test('reads certificates that were indented, or joined with their marks', async () => {
  const path = await saved(`\ufeff${PEM}\ufeff${PEM.replace(/^(?=.)/gm, '  ')}`)
  expect(await readPemFile(`"${path}"\r`)).toBe(PEM + PEM)
})

test('a script may have Latin-1 in a comment, but not in a name', () => {
  const read = (text: string) => readLine(Buffer.from(text, 'latin1').toString())
  expect(read('request x a EX # für b')).toBeDefined()
  expect(() => read('request x Größe EX')).toThrow(/Latin-1/)
})

test('a name in Latin-1 on the command line gets a warning', () => {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  onTestFinished(() => write.mockRestore())
  assertName('the lock', 'Größe')
  assertName('--space', Buffer.from('Größe', 'latin1').toString())
  expect(write.mock.calls).toEqual([[expect.stringMatching(/^holdfast: --space .* Latin-1/)]])
})

test.each([
  ['utf8', /^standard input:2:1: no command is called nonsense/],
  ['utf16le', /standard input is no text in UTF-8: save it as UTF-8/],
] as const)(
  'the shell ends at a wrong line in %s while its pipe stays open',
  async (encoding, error) => {
    const { child, ended } = startCommand(['shell', '--address', 'ws://127.0.0.1:9'])
    child.stdin?.write('\ufeff# first\r\nnonsense\r\n', encoding)
    const { code, stderr } = await ended
    expect(stderr).toMatch(error)
    expect(code).toBe(64)
  },
)
