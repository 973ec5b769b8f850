/** The adapter on a mock. `pnpm test:extended stores` runs it on a real API server. */
import { spawnSync } from 'node:child_process'
import { networkInterfaces } from 'node:os'
import tls from 'node:tls'
import { kubernetes } from '@holdfast/store-kubernetes'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { recordOf } from '../examples/alone.ts'
import { fail, pass, startMock } from './mock-server.ts'

const { signal } = new AbortController()
const record = { stamp: 'a1', text: '{\n}' }
const FORBIDDEN = 'User "system:serviceaccount:shop:web" cannot patch resource "secrets"'
const failureOf = (call: Promise<unknown>) => call.then(() => 'no failure', String)
const hasIpv6 = Object.values(networkInterfaces())
  .flat()
  .some(({ address }) => address === '::1')

const hasOpenssl = spawnSync('openssl', ['version']).status === 0

beforeEach(({ skip }) => skip(!hasOpenssl, 'needs openssl'))
afterEach(() => void vi.unstubAllEnvs())

describe('a swap', () => {
  test.each([
    ['another key', { other: btoa('x') }, true, 'a1\n{\n}'],
    ['the record', { 'record.c': btoa('b2\n{}') }, false, 'b2\n{}'],
  ])('meets a change of %s between its read and its write', async (_, data, wins, stored) => {
    const { store, steps, change, secret } = await startMock()
    steps.push(pass, (usual) => change(data) && usual())
    expect(await store.swap('c', undefined, record, signal)).toBe(wins)
    expect(secret.data).toEqual({ ...data, 'record.c': btoa(stored) })
  })

  test.each([
    ['a timeout of the server', (usual) => usual() && [504, { kind: 'Status' }]],
    ['a broken connection', (usual, response) => response.destroy() && usual()],
  ])('has an unknown outcome after %s', async (_, step) => {
    const { store, steps, options } = await startMock()
    steps.push(pass, step)
    expect(await failureOf(store.swap('c', undefined, record, signal))).toMatch(/^Error/)
    expect(await recordOf(`kubernetes:?${new URLSearchParams(options)}`, 'c')).toEqual(record)
  })

  test('of tickets lets a running keepalive finish first', async () => {
    const { store, steps, secret } = await startMock()
    steps.push(fail(429))
    await Promise.all(['c', 'c.tickets'].map((name) => store.swap(name, undefined, record, signal)))
    expect(Object.keys(secret.data)).toEqual(['record.c', 'record.c.tickets'])
  })

  test('wins when a proxy sends it twice', async () => {
    const { store, steps } = await startMock()
    steps.push(pass, (usual) => usual() && usual())
    expect(await store.swap('c', undefined, record, signal)).toBe(true)
  })

  test('loses to another record under the same version, as after a restore', async () => {
    const { store, secret } = await startMock()
    await store.swap('c', undefined, record, signal)
    secret.data['record.c'] = btoa('b2\n{}')
    expect(await store.swap('c', 'a1', { ...record, stamp: 'c3' }, signal)).toBe(false)
  })

  test('loses on a recreated Secret', async () => {
    const { store, secret } = await startMock()
    const { id: timeline } = await store.timeline(signal)
    secret.metadata.uid = 'two'
    expect(await store.swap('c', undefined, { ...record, timeline }, signal)).toBe(false)
  })

  test('is repeated after throttling, but not before its Retry-After', async () => {
    const [brief, long] = [await startMock(), await startMock()]
    const stop = new AbortController()
    long.steps.push(fail(429, '', { 'retry-after': '60' }))
    const waiting = failureOf(long.store.swap('c', undefined, record, stop.signal))
    await expect.poll(() => long.requests).toHaveLength(1)
    brief.steps.push(pass, fail(429, '', { 'retry-after': '1' }))
    expect(await brief.store.swap('c', undefined, record, signal)).toBe(true)
    stop.abort()
    expect(await waiting).toContain('throttles')
    expect(long.requests).toHaveLength(1)
  })
})

describe('a check', () => {
  const forbidden = fail(403, FORBIDDEN)
  test.each([
    ['no Role', [pass, forbidden, pass, forbidden], /^StoreSetup.*not patch.*account=shop:web$/],
    ['a server that starts', [forbidden, fail(500)], /^Error: the API server is not ready/],
    ['a server that has just started', [forbidden], /^no failure/],
    ['an expired token', [fail(401)], /^Error.*rejects the token/],
    ['a quota', [fail(403, 'exceeded quota')], /^StoreSetup.*exceeded quota$/],
    ['the 404 of a proxy', [() => [404, 'no route']], /^StoreSetup.*not as Kubernetes/],
    ['the 502 of a proxy', [() => [502, 'no upstream']], /^Error.*502/],
  ])('meets %s', async (_, answers, expected) => {
    const { store, steps } = await startMock()
    steps.push(...answers)
    expect(await failureOf(store.check('c', signal))).toMatch(expected)
  })

  test.each([
    [{ immutable: true }, 'immutable'],
    [{ type: 'kubernetes.io/tls' }, 'of type kubernetes.io/tls'],
    [{ data: { 'record.c': btoa('mine') } }, 'no record of Holdfast'],
    [{ metadata: { uid: 'one' } }, 'not as Kubernetes'],
  ])('refuses a Secret with %j, and writes nothing', async (fields, message) => {
    const { store, secret, requests } = await startMock()
    Object.assign(secret, fields)
    await expect(store.check('c', signal)).rejects.toThrow(message)
    expect(requests).toEqual(['GET Bearer first'])
  })
})

describe('the service account', () => {
  test('follows a new token and authority, and keeps them while the files are empty', async () => {
    const { store, write, renew, requests } = await startMock()
    await store.read('c', signal)
    write('token', '\uFEFFsecond\r\n')
    renew()
    // A slow read serves the next request.
    const sent = () => store.read('c', signal).then(() => requests.at(-1))
    await expect.poll(sent).toBe('GET Bearer second')
    for (const name of ['token', 'ca.crt']) write(name, '')
    expect(await sent()).toBe('GET Bearer second')
    expect(requests[0]).toBe('GET Bearer first')
  })

  test('sends no token to a server of another authority', async () => {
    const [{ options, requests }, other] = [await startMock(), await startMock()]
    const store = kubernetes({ ...other.options, server: options.server })
    expect(await failureOf(store.read('c', signal))).toMatch(/^StoreSetup.*ca\.crt/)
    expect(requests).toEqual([])
  })

  test.each(['token', 'ca.crt', 'namespace'])('needs a valid %s', async (name) => {
    const { options, write } = await startMock()
    write(name, 'two words')
    expect(() => kubernetes(options)).toThrow(name)
  })
})

describe('the settings', () => {
  test.for([
    ['127.0.0.1', '127.0.0.2'],
    ['::1', '::2'],
  ])('find the service host %s, and verify it', async ([host, other], { skip }) => {
    skip(host === '::1' && !hasIpv6, 'this machine has no IPv6')
    const { options, port, renew } = await startMock(host)
    vi.stubEnv('KUBERNETES_SERVICE_HOST', host).stubEnv('KUBERNETES_SERVICE_PORT', String(port))
    const store = kubernetes({ serviceAccountDir: options.serviceAccountDir })
    expect(store.host).toBe(host)
    await store.check('c', signal)
    renew(other)
    await expect.poll(() => failureOf(store.check('c', signal))).toContain('does not match')
  })

  test('may have an IPv6 address that Node.js fails to match', async ({ skip }) => {
    skip(!hasIpv6, 'this machine has no IPv6')
    const { options, port } = await startMock('::1')
    using _ = vi.spyOn(tls, 'checkServerIdentity').mockReturnValue(new Error('no DNS name'))
    const store = kubernetes({ ...options, server: `https://[::1]:${port}` })
    expect(await failureOf(store.check('c', signal))).toBe('no failure')
  })

  test('name the Secret', async () => {
    const query = new URLSearchParams((await startMock()).options)
    const places = ['', 'a.b', 'ops/a'].map((name) => kubernetes(`kubernetes:${name}?${query}`))
    expect(places.map(({ description }) => description).join()).toBe(
      'kubernetes:shop/holdfast,kubernetes:shop/a.b,kubernetes:ops/a',
    )
  })

  test.each([
    [{}, 'run this in a pod'],
    ['kubernetes://locks', 'kubernetes:SECRET'],
    ['kubernetes:Locks', 'lowercase'],
    ['kubernetes:?secret=locks', 'unknown parameter'],
    [{ name: 'locks' }, 'name is no option'],
    [{ secret: '' }, 'not empty'],
    [{ server: 'http://127.0.0.1:1' }, 'https://HOST:PORT'],
    [{ server: 'https://127.0.0.1:1', serviceAccountDir: import.meta.dirname }, 'automount'],
  ])('refuse %j', (options, message) => {
    vi.stubEnv('KUBERNETES_SERVICE_HOST', '')
    expect(() => kubernetes(options)).toThrow(message)
  })
})
