import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { readAccess } from '../../src/access/access.ts'
import { folderOfTest } from '../support/folder.ts'

const node = { HOLDFAST_CLUSTER: 'shop', HOLDFAST_NAME: 'n1', HOLDFAST_TLS_CERT: 'n1.pem' }

test.each([
  [{ HOLDFAST_ADVERTISE: 'wss://n1:7400', HOLDFAST_HOST: '0.0.0.0' }, 'wss://n1:7400'],
  [{ HOLDFAST_HOST: 'fd00::1', HOLDFAST_PORT: '7401' }, 'wss://[fd00::1]:7401'],
  [{ HOLDFAST_HOST: '0.0.0.0' }, 'wss://localhost:7400'],
  [{ HOLDFAST_ADVERTISE: 'wss://n1:7400', HOLDFAST_ADDRESS: 'n2' }, 'wss://n2:7400'],
])('beside a node with TLS and %j, the command dials %s', async (variables, address) => {
  const warn = vi.fn()
  expect((await readAccess({}, { ...node, ...variables }, warn)).addresses).toEqual([address])
  expect(warn).not.toHaveBeenCalled()
})

test('the token in the data directory goes only to that node', async () => {
  const environment = { ...node, HOLDFAST_DATA_DIR: await folderOfTest() }
  await writeFile(join(environment.HOLDFAST_DATA_DIR, 'client-token'), 'a-token-for-the-clients')
  expect((await readAccess({}, environment)).token).toBe('a-token-for-the-clients')
  expect((await readAccess({ address: 'n2' }, environment)).token).toBeUndefined()
})

test('a misspelt variable still gets its warning', async () => {
  const warn = vi.fn()
  await readAccess({}, { ...node, HOLDFAST_ADRESS: 'n2' }, warn)
  expect(warn).toHaveBeenCalledWith(expect.stringContaining('did you mean HOLDFAST_ADDRESS'))
})
