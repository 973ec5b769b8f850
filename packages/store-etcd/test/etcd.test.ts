import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { hasEtcd, type ServerProcess, startEtcd } from '@holdfast/servers'
import { describeStore } from '@holdfast/store/conformance'
import { etcd } from '@holdfast/store-etcd'
import getPort from 'get-port'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { recordOf } from '../examples/alone.ts'
import { Gateway } from '../src/gateway.ts'

const patient = () => AbortSignal.timeout(60_000)

describe.skipIf(!hasEtcd)('with a server (skipped where etcd is not installed)', async () => {
  const [host, closed] = [`127.0.0.1:${await getPort()}`, `127.0.0.1:${await getPort()}`]
  const urlOf = (login = 'app:p%40ss-w0rd@', prefix = '') =>
    `etcd://${login}${closed},${host}/${prefix}`
  /** Has a login before the server has users. */
  const early = etcd(urlOf())
  let folder: string
  let server: ServerProcess

  const call = async (path: string, body = {}) => {
    const response = await fetch(`http://${host}/${path}`, {
      method: 'POST',
      body: JSON.stringify(body),
    })
    expect(response.status).toBe(200)
    return response.json()
  }
  const start = async () => {
    server = startEtcd({ cwd: folder, url: `http://${host}`, flags: ['--bcrypt-cost=4'] })
    await expect.poll(() => fetch(`http://${host}/health`).then(({ ok }) => ok)).toBe(true)
  }
  const kill = () => server.kill()

  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'holdfast-etcd-'))
  })
  afterAll(async () => {
    await kill()
    rmSync(folder, { recursive: true })
  })

  test('without users: a beat leaves the text alone, and a login is ignored', async () => {
    await start()
    const store = etcd(urlOf('', 'open'))
    await store.swap('shop', undefined, { stamp: 'a', text: '{}' }, patient())
    await store.swap('shop', 'a', { stamp: 'b', text: '{}' }, patient())
    await store.close()
    const { kvs } = await call('v3/kv/range', { key: btoa('open/shop/record') })
    expect(kvs).toMatchObject([{ version: '1' }])
    expect(await recordOf(urlOf('', 'open'), 'shop')).toEqual({ stamp: 'b', text: '{}' })
    expect(await early.read('shop', patient())).toBeUndefined()
  })

  test('the last writer restores a deleted key `record`, even after a failed attempt', async () => {
    const store = etcd(urlOf('', 'half'))
    await store.swap('shop', undefined, { stamp: 'a', text: '{}' }, patient())
    await call('v3/kv/deleterange', { key: btoa('half/shop/record') })
    const send = Gateway.prototype.call
    const spy = vi.spyOn(Gateway.prototype, 'call')
    spy.mockImplementationOnce(send).mockRejectedValueOnce(new Error('lost'))
    await expect(store.swap('shop', 'a', { stamp: 'x', text: '{}' }, patient())).rejects.toThrow(
      'lost',
    )
    spy.mockRestore()
    expect(await store.read('shop', patient())).toEqual({ stamp: 'a', text: '{}' })
    expect(await store.swap('shop', 'a', { stamp: 'b', text: '{}' }, patient())).toBe(true)
    await store.close()
    expect(await recordOf(urlOf('', 'half'), 'shop')).toEqual({ stamp: 'b', text: '{}' })
  })

  test('a URL with the servers of two clusters is refused', async ({ onTestFinished }) => {
    const other = `127.0.0.1:${await getPort()}`
    const flags = ['--initial-cluster-token=other']
    const second = startEtcd({ cwd: folder, name: 'other', url: `http://${other}`, flags })
    onTestFinished(() => second.kill())
    await expect.poll(() => fetch(`http://${other}/health`).then(({ ok }) => ok)).toBe(true)
    // On a busy machine a server may miss its time, and is then not compared.
    await expect
      .poll(() => recordOf(`etcd://${host},${other}/open`, 'shop').catch(String), {
        timeout: 300_000,
      })
      .toContain('are not of one etcd cluster')
  })

  test('with users: a wrong login and missing rights get a sentence', async () => {
    for (const [name, password] of [
      ['root', 'root'],
      ['app', 'p@ss-w0rd'],
    ]) {
      await call('v3/auth/user/add', { name, password })
      await call('v3/auth/role/add', { name })
      await call('v3/auth/user/grant', { user: name, role: name })
    }
    for (const [permType, prefix] of [
      ['READWRITE', 'holdfast'],
      ['READ', 'open'],
    ]) {
      await call('v3/auth/role/grant', {
        name: 'app',
        perm: { permType, key: btoa(`${prefix}/`), range_end: btoa(`${prefix}0`) },
      })
    }
    await call('v3/auth/enable')
    expect(await early.read('shop', patient())).toBeUndefined()
    await early.close()
    for (const [url, sentence] of [
      [urlOf('app:wrong-w0rd@'), 'check the user and the password'],
      [urlOf(''), 'check the user and the password'],
      [urlOf(undefined, 'open'), 'grant the user readwrite'],
    ]) {
      const error = await recordOf(url, 'shop').catch((thrown) => thrown)
      expect(error).toMatchObject({
        name: 'StoreSetupError',
        message: expect.stringContaining(sentence),
      })
      expect(error.message).not.toContain('w0rd')
    }
  })

  describeStore('etcd, whose first server is down', {
    open: () => etcd(urlOf()),
    password: 'w0rd',
    async crash() {
      // A single server before 3.4.21 may lose its very last write (etcd-io/etcd#14370), so another one follows.
      const store = etcd(urlOf())
      await store.swap('later', undefined, { stamp: 'a', text: '{}' }, patient())
      await store.close()
      await kill()
      await start()
    },
    async freeze() {
      server.signal('SIGSTOP')
      return () => server.signal('SIGCONT')
    },
  })
})

test.each([
  'etcd://ann:12/secret@e1',
  'etcd://ann:secret%@e1',
  'etcd://ann:secret@',
  'etcd://ann:secret@e1:port',
  'etcd://e1?password=secret',
  'etcd://ann:secret@e1:2379,2380',
  'etcd://ann:secret@e1;e2',
  'etcd://ann:secret@10.0.0.010',
  'etcd://e1/prefix&password=secret',
  'etcds://ann:secret@e1?ca=no-such-file',
])('the URL %s is refused without its password', (url) =>
  expect(() => etcd(url)).toThrow(/^(?!.*secret)/),
)

test('a URL is shown with its defaults, and without its password', () => {
  expect(etcd('etcd://ann:se@cret@[::1],e2:12379')).toMatchObject({
    description: 'etcd://[::1]:2379,e2:12379/holdfast',
    host: '::1',
  })
})

test.each(['etcd://e1/a,etcd://e2/a', 'etcd://e1/a&ca=ca.pem', 'etcd://e1/a\n'])(
  'the odd prefix of %j gets a warning',
  (url) => {
    using warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
    etcd(url)
    expect(warn.mock.calls).toEqual([
      [expect.stringMatching(/is the prefix of the keys/), 'HoldfastWarning'],
    ])
  },
)

test.skipIf(process.platform === 'win32')('a file without an end is refused', () => {
  expect(() => etcd('etcds://e1?ca=/dev/zero')).toThrow('it is larger than 1 MiB')
})
