import { execFileSync, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer as createWebServer } from 'node:http'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { hasEtcd, type ServerProcess, startEtcd } from '@holdfast/servers'
import { etcd } from '@holdfast/store-etcd'
import getPort from 'get-port'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { recordOf } from '../examples/alone.ts'

const hasPrograms = hasEtcd && spawnSync('openssl', ['version']).status === 0
const patient = () => AbortSignal.timeout(60_000)
const refusal = (words: string) => ({
  name: 'StoreSetupError',
  message: expect.stringContaining(words),
})
const tlsFlags = (name: string) => [
  '--client-cert-auth',
  '--trusted-ca-file=ca.pem',
  `--cert-file=${name}.pem`,
  `--key-file=${name}.key`,
]
const RECORD = { stamp: 'a', text: '{}' }

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

describe.skipIf(!hasPrograms)(
  'with TLS (skipped where etcd or openssl is not installed)',
  async () => {
    const [port, securePort] = [await getPort(), await getPort()]
    const [plain, secure] = [`127.0.0.1:${port}`, `127.0.0.1:${securePort}`]
    let cwd: string
    let server: ServerProcess
    const at = (name: string) => join(cwd, name)
    const urlOf = (name: string, login = '', key = name) =>
      `etcds://${login}${secure}?ca=${at('ca.pem')}&cert=${at(`${name}.pem`)}&key=${at(`${key}.key`)}`
    const call = async (path: string, body = {}) => {
      const response = await fetch(`http://${plain}/v3/${path}`, {
        method: 'POST',
        body: JSON.stringify(body),
      })
      expect(response.status).toBe(200)
      return response.json()
    }

    function certify(name: string, subject: string, isSigned = true) {
      const key = `-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${name}.key`
      const signed = isSigned ? ' -CA ca.pem -CAkey ca.key -addext subjectAltName=IP:127.0.0.1' : ''
      const line = `req -x509 ${key} -out ${name}.pem -subj ${subject}${signed}`
      execFileSync('openssl', line.split(' '), { cwd, stdio: 'ignore' })
    }

    beforeAll(async () => {
      cwd = mkdtempSync(join(tmpdir(), 'holdfast-etcd-'))
      certify('ca', '/CN=authority', false)
      certify('stranger', '/O=stranger', false)
      certify('server', '/O=server')
      certify('client', '/O=client')
      certify('named', '/CN=root')
      const url = `http://${plain},https://${secure}`
      server = startEtcd({ cwd, url, flags: ['--bcrypt-cost=4', ...tlsFlags('server')] })
      await vi.waitFor(() => call('kv/range', { key: 'YQ==' }), { timeout: 300_000 })
    })
    afterAll(async () => {
      await server.kill()
      rmSync(cwd, { recursive: true })
    })

    test.each([
      ['the server demands TLS', () => `etcd://${secure}`],
      ['the server has no TLS', () => `etcds://${plain}`],
      ['demands a client certificate', () => `etcds://${secure}?ca=${at('ca.pem')}`],
      ['demands a client certificate', () => urlOf('stranger')],
      [
        "that ca is the server's authority",
        () => urlOf('client').replace('ca.pem', 'stranger.pem'),
      ],
      ['key does not fit cert', () => urlOf('client', '', 'stranger')],
      ['ca: the file has no whole certificate', () => urlOf('client').replace('ca.pem', 'ca.key')],
    ])('a mistake is refused with its cause: %s', async (words, url) => {
      await expect(recordOf(url(), 'shop')).rejects.toMatchObject(refusal(words))
    })

    test('a server whose own certificate lacks clientAuth is refused', {
      tags: 'slow',
    }, async () => {
      certify('narrow', '/O=narrow -addext extendedKeyUsage=serverAuth')
      const host = `127.0.0.1:${await getPort()}`
      const narrow = startEtcd({
        cwd,
        name: 'narrow',
        url: `https://${host}`,
        flags: tlsFlags('narrow'),
      })
      onTestFinished(() => narrow.kill())
      const failure = () =>
        recordOf(urlOf('client').replace(secure, host), 'shop').catch((error) => error)
      await expect.poll(async () => (await failure()).code).not.toBe('ECONNREFUSED')
      expect(await failure()).toMatchObject(refusal('add clientAuth'))
    })

    test('renewed files are read again, but not while they are half written', async () => {
      const install = (name: string, end: string) => copyFileSync(at(name + end), at(`live${end}`))
      install('stranger', '.pem')
      install('stranger', '.key')
      const store = etcd(urlOf('live'))
      const read = () => store.read('shop', patient()).finally(() => store.close())
      await expect(read()).rejects.toThrow()
      install('client', '.pem')
      install('client', '.key')
      // A slow read serves the next connection.
      await expect.poll(read).toBeUndefined()
      install('server', '.pem')
      expect(await read()).toBeUndefined()
      writeFileSync(at('live.pem'), '')
      expect(await read()).toBeUndefined()
    })

    test.each([
      ['record', 'mine'],
      ['stamp', '-'],
    ])('a foreign key %s is refused, and stays as it is', async (name, value) => {
      const key = btoa(`of-${name}/shop/${name}`)
      await call('kv/put', { key, value: btoa(value) })
      const store = etcd(`etcd://${plain}/of-${name}`)
      await expect(store.check('shop', patient())).rejects.toMatchObject(refusal('another prefix'))
      expect(await store.swap('shop', undefined, RECORD, patient())).toBe(false)
      expect(await call('kv/range', { key })).toMatchObject({
        kvs: [{ value: btoa(value), version: '1' }],
      })
    })

    test('overlapping calls share one connection, which is renewed when it is old', async () => {
      const sockets: Socket[] = []
      const proxy = createServer((socket) => {
        sockets.push(socket)
        socket
          .pipe(connect(port, '127.0.0.1'))
          .pipe(socket)
          .on('error', () => undefined)
      })
      const store = etcd(`etcd://${await listen(proxy)}`)
      onTestFinished(() => store.close())
      const uptime = vi.spyOn(process, 'uptime').mockReturnValue(100)
      onTestFinished(() => uptime.mockRestore())
      await Promise.all(Array.from({ length: 6 }, () => store.read('shop', patient())))
      expect(sockets).toHaveLength(1)
      uptime.mockReturnValue(110)
      await expect
        .poll(() => store.read('shop', patient()).then(() => sockets[0].destroyed))
        .toBe(true)
      expect(sockets).toHaveLength(2)
      // From now on only the open connection works.
      proxy.removeAllListeners('connection').on('connection', (socket) => socket.destroy())
      for (const now of [120, 130]) {
        uptime.mockReturnValue(now)
        await Promise.all([once(proxy, 'connection'), store.read('shop', patient())])
      }
    })

    test('with users, a certificate with a CN gets the real cause, and one without works', async () => {
      await call('auth/user/add', { name: 'root', password: 'w0rd' })
      await call('auth/role/add', { name: 'root' })
      await call('auth/user/grant', { user: 'root', role: 'root' })
      await call('auth/enable')
      await expect(recordOf(urlOf('named', 'root:w0rd@'), 'shop')).rejects.toMatchObject(
        refusal('without a CN'),
      )
      expect(await recordOf(urlOf('client', 'root:w0rd@'), 'shop')).toBeUndefined()
    })
  },
)

test('a server that is no etcd is refused', async () => {
  const web = createWebServer((_, response) => response.end('<html>'))
  const other = createServer((socket) => socket.resume().end('SSH-2.0-OpenSSH\r\n'))
  for (const server of [web, other]) {
    const url = `etcd://${await listen(server)}`
    await expect(recordOf(url, 'shop')).rejects.toMatchObject(
      refusal('check the host and the port'),
    )
  }
})

test('the refusal of an etcd without its gateway names the setting', async () => {
  const web = createWebServer((_, response) => response.writeHead(404).end('404 page not found'))
  await expect(recordOf(`etcd://${await listen(web)}`, 'shop')).rejects.toMatchObject(
    refusal('enable-grpc-gateway'),
  )
})
