/** `connect` without an address reads what the command reads. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { connect } from '@holdfast/client'
import { afterAll, afterEach, beforeEach, expect, test, vi } from 'vitest'
import { createNode } from '../src/index.ts'
import { folderOfTest } from './folder.ts'

const token = 'a-token-for-the-clients'
const node = await createNode({
  name: 'n1',
  cluster: 'shop',
  listen: { port: 0 },
  clientToken: token,
})
afterAll(() => node.close())
const setVariables = (variables) => {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(`HOLDFAST_${name}`, value)
}
beforeEach(() => setVariables({ ADDRESS: node.address, CLUSTER: 'shop', CLIENT_TOKEN: token }))
afterEach(() => vi.unstubAllEnvs())

test('the variables count, and options come before them', async () => {
  await using plain = await connect()
  setVariables({ CLIENT_TOKEN: 'not-the-token-of-this-node', CLIENT_TOKEN_FILE: '/nowhere' })
  await using own = await connect({ token })
  await using unset = await connect(undefined, { token })
  expect([plain.node, own.node, unset.node]).toEqual(['n1', 'n1', 'n1'])
})

test('the settings file counts when no variable chooses a cluster', async () => {
  const folder = await folderOfTest()
  const [settings, tokenFile] = [join(folder, 'client.env'), join(folder, 'token')]
  const lines = [`ADDRESS=${node.address}`, 'CLUSTER=shop', `CLIENT_TOKEN_FILE=${tokenFile}`]
  await writeFile(settings, lines.map((line) => `HOLDFAST_${line}\n`).join(''))
  await writeFile(tokenFile, `${token}\n`)
  setVariables({ ADDRESS: '', CLUSTER: '', CLIENT_TOKEN: '', CLIENT_SETTINGS: settings })
  await using cluster = await connect()
  expect(cluster.node).toBe('n1')
})

test('the authority is read without an address, and nothing is read with one', async () => {
  setVariables({ TLS_CA: '/nowhere/ca.pem' })
  await expect(connect()).rejects.toThrow(
    /^the certificate of the authority cannot be read.*ca\.pem/,
  )
  await using cluster = await connect(node.address, { token, cluster: 'shop' })
  expect(cluster.node).toBe('n1')
})
