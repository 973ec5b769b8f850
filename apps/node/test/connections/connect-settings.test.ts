/** `connect` without an address reads what the command reads. With one, it reads the token. */
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { connect } from '@holdfast/client'
import { readLoopbackToken } from '@holdfast/transport-ws/internal'
import { afterAll, afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { createNode } from '../../src/index.ts'
import { folderOfTest } from '../support/folder.ts'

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
  setVariables({ ACCESS_TOKEN_FILE: '/nowhere' })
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

test('the authority is read without an address, and not for a program with its own address and token', async () => {
  setVariables({ TLS_CA: '/nowhere/ca.pem' })
  await expect(connect()).rejects.toThrow(
    /^the certificate of the authority cannot be read.*ca\.pem/,
  )
  await using cluster = await connect(node.address, { token, cluster: 'shop' })
  expect(cluster.node).toBe('n1')
})

describe('with an address', () => {
  const own = 'the-token-of-the-user-billing'

  /** A node with a limited user. It leaves the token of its administrator for this account. */
  async function start() {
    const folder = await folderOfTest()
    const [accessFile, tokenFile] = [join(folder, 'access.json'), join(folder, 'token')]
    const users = [{ name: 'billing', tokens: [own], lock: ['billing'] }]
    await writeFile(accessFile, JSON.stringify({ users }), { mode: 0o600 })
    await writeFile(tokenFile, `${own}\n`)
    const started = await createNode({ name: 'n2', listen: { port: 0 }, accessFile })
    onTestFinished(() => started.close())
    const warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
    onTestFinished(() => warn.mockRestore())
    setVariables({ ADDRESS: '', CLUSTER: '', CLIENT_TOKEN: '' })
    const { address } = started
    const userAt = async (given = address) => {
      await using cluster = await connect(given)
      return (await cluster.status()).limitedUser ?? 'administrator'
    }
    return { address, tokenFile, userAt, warnings: () => warn.mock.calls.map(([text]) => text) }
  }

  test('the token of the environment or of its file counts before that of the node', async () => {
    const { address, tokenFile, userAt, warnings } = await start()
    expect(await userAt()).toBe('administrator')
    setVariables({ CLIENT_TOKEN: own })
    expect(await userAt()).toBe('billing')
    const alias = address.replace('ws://127.0.0.1', 'tcp://localhost')
    setVariables({ CLIENT_TOKEN: '', CLIENT_TOKEN_FILE: tokenFile, ADDRESS: `n9,${alias}` })
    expect(await userAt()).toBe('billing')
    expect(warnings()).toEqual([])
  })

  test('HOLDFAST_ACCESS_TOKEN comes first, and a wrong one makes no administrator', async () => {
    const { address, tokenFile, userAt } = await start()
    setVariables({ ACCESS_TOKEN: own, CLIENT_TOKEN: await readLoopbackToken(address) })
    expect(await userAt()).toBe('billing')
    setVariables({ ACCESS_TOKEN: '', ACCESS_TOKEN_FILE: tokenFile })
    expect(await userAt()).toBe('billing')
    setVariables({ ACCESS_TOKEN: 'a-token-that-was-removed', ACCESS_TOKEN_FILE: '' })
    await expect(userAt()).rejects.toThrow('the token is that of HOLDFAST_ACCESS_TOKEN')
  })

  test.each([
    [{ CLIENT_TOKEN: own, ADDRESS: 'localhost:9' }, 'HOLDFAST_ADDRESS does not name ws:'],
    [{ CLIENT_TOKEN: own, CLUSTER: 'shop' }, 'HOLDFAST_CLUSTER names another cluster'],
  ])('a program with %j still gets in, and is told', async (variables, why) => {
    const { userAt, warnings } = await start()
    setVariables(variables)
    expect(await userAt()).toBe('administrator')
    expect(warnings()).toEqual([expect.stringContaining(` is not used, as ${why}`)])
  })

  test.each([
    [{ CLIENT_TOKEN: 'a-stale-token-of-some-node' }, 'the token is that of HOLDFAST_CLIENT_TOKEN'],
    [{ CLIENT_TOKEN_FILE: '/nowhere' }, 'the token file cannot be read'],
  ])('a program with %j does not get in', async (variables, why) => {
    const { userAt } = await start()
    setVariables(variables)
    await expect(userAt()).rejects.toThrow(why)
  })

  test('a token for other nodes is not shown to this one, and the error says so', async () => {
    await using listener = createServer((socket) => socket.destroy())
    const onConnection = vi.fn()
    listener.on('connection', onConnection)
    let address: string
    // A killed node may have left its loopback token for the port.
    do {
      await once(listener.close().listen(0, '127.0.0.1'), 'listening')
      address = `127.0.0.1:${listener.address().port}`
    } while (await readLoopbackToken(`ws://${address}`))
    await expect(connect(address, { cluster: 'shop', patienceMs: 0 })).rejects.toThrow(
      `HOLDFAST_CLIENT_TOKEN is not used, as HOLDFAST_ADDRESS does not name ws://${address}`,
    )
    expect(onConnection).not.toHaveBeenCalled()
  })

  test('a wrong entry beside a good address gets a warning', async () => {
    const { address, userAt, warnings } = await start()
    await userAt(`${address},./n1.sock`)
    expect(warnings()).toEqual([expect.stringContaining('entry 2 of the list is no address')])
  })
})
