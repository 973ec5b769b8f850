/** What people type: addresses, lengths of time, and variables that are there but empty. */

import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { readDuration } from '@holdfast/lock-engine/internal/script'
import { expect, test } from 'vitest'
import { type AccessOptions, readAccess } from '../../src/access/access.ts'
import { readTypedAddresses } from '../../src/access/address.ts'
import { parseDuration } from '../../src/io/duration.ts'
import { folderOfTest } from '../support/folder.ts'

test.each(['', ' , ', 'ftp://n1:7400', 'n1:99999', 'n1 7400', 'n1: 7400', 'n1:port'])(
  '"%s" is no address',
  (typed) => {
    expect(() => readTypedAddresses(typed)).toThrow(/is no address: it looks like localhost:7400/)
  },
)

test.each(['n1 n2:1', 'n1;n2:1', '"n1, n2:1,"', '["n1", "n2:1"]', 'n1\r\nWSS://n2:1'])(
  '%j are two addresses',
  (typed) => expect(readTypedAddresses(typed)).toEqual(['wss://n1:7400', 'wss://n2:1']),
)

test.each([
  ['1ms', 1],
  ['0.5', 500],
  ['2s', 2_000],
  ['3m', 180_000],
  ['1h30m', 5_400_000],
  ['1m0.5s20ms', 60_520],
  ['5min', 300_000],
  [' 2 Seconds\r', 2_000],
  ['1 hour 30 mins', 5_400_000],
  ['PT1M30S', 90_000],
  ['1.1', 1_100],
  ['12h', 43_200_000],
  ['1000d', 86_400_000_000],
])('%s is %d ms', (typed, ms) => {
  expect(parseDuration('--wait', typed)).toBe(ms)
})

test('a length of time without its unit, and what is none', () => {
  expect(readDuration('500', 'ms')).toBe(500)
  for (const typed of ['', 'soon', '-1', '1y', '1,5s', '1e3', '1h30', '1h1y']) {
    expect(() => parseDuration('--wait', typed)).toThrow(`--wait "${typed}" is no length of time`)
  }
})

test('an empty variable counts as one that is not set', async () => {
  const empty = {
    HOLDFAST_ADDRESS: '',
    HOLDFAST_CLUSTER: '',
    HOLDFAST_CLIENT_TOKEN: '',
    HOLDFAST_CLIENT_TOKEN_FILE: '',
  }
  expect(await readAccess({}, empty)).toEqual(await readAccess({}, {}))
})

test('the settings file of the machine counts only when no other cluster is named', async () => {
  const folder = await folderOfTest()
  const HOLDFAST_CLIENT_SETTINGS = join(folder, 'client.env')
  await writeFile(HOLDFAST_CLIENT_SETTINGS, 'HOLDFAST_ADDRESS=n1\nHOLDFAST_CLIENT_TOKEN=secret\n')
  const read = (flags: AccessOptions, more = {}) =>
    readAccess(flags, { HOLDFAST_CLIENT_SETTINGS, ...more })
  expect(await read({})).toMatchObject({ addresses: ['wss://n1:7400'], token: 'secret' })
  expect(await read({}, { HOLDFAST_CLIENT_TOKEN: 'own' })).toMatchObject({
    addresses: ['ws://localhost:7400'],
    token: 'own',
  })
  expect(await read({ address: 'n2' })).toMatchObject({ token: undefined })
  expect(await read({ cluster: 'story' })).toMatchObject({ addresses: ['ws://localhost:7400'] })
})
