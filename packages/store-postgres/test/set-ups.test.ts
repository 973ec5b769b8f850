// @module-tag extended
import { execFileSync, spawnSync } from 'node:child_process'
import { appendFileSync, copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer, Socket } from 'node:net'
import { join } from 'node:path'
import tls from 'node:tls'
import {
  hasPostgres,
  PASSWORD,
  type Postgres,
  startPostgres,
  serverUser as user,
} from '@holdfast/servers'
import { postgres } from '@holdfast/store-postgres'
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { checked, holdClock, listen, open, patient, refusalOf, watchWarnings } from './fixtures.ts'

const hasPrograms = hasPostgres && spawnSync('openssl', ['version']).status === 0

function prepare(cwd: string): void {
  const openssl = (line: string) =>
    execFileSync('openssl', line.split(' '), { cwd, ...user, stdio: 'ignore' })
  const signed = ' -CA ca.pem -CAkey ca.key -addext subjectAltName=IP:127.0.0.1'
  for (const [name, more] of [
    ['ca', ''],
    ['stranger', ''],
    ['server', signed],
    ['ann', signed],
  ]) {
    openssl(
      `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${name}.key -out ${name}.pem -subj /CN=${name}${more}`,
    )
  }
  openssl('pkcs12 -export -in ann.pem -inkey ann.key -out ann.p12 -passout pass:w0rd')
  const settings = ['ssl = on', "ssl_cert_file = 'server.pem'", "ssl_ca_file = 'ca.pem'"]
  settings.push('log_disconnections = on', 'logging_collector = on', "log_filename = 'all'")
  appendFileSync(join(cwd, 'postgresql.conf'), `${settings.join('\n')}\n`)
  const rules = [
    'host all admin all scram-sha-256',
    'hostssl all ann all cert',
    'hostssl all bob all scram-sha-256',
  ]
  writeFileSync(join(cwd, 'pg_hba.conf'), `${rules.join('\n')}\n`)
}

describe.skipIf(!hasPrograms)(
  'with TLS (skipped where PostgreSQL or openssl is not installed)',
  () => {
    let server: Postgres
    const at = (name: string) => join(server.cwd, 'data', name)
    const urlOf = (role: string, query: string) =>
      `${server.urlOf(role)}?${query.replace(/\w+\.(pem|key|p12)/g, at)}`

    beforeAll(async () => {
      server = await startPostgres({ prepare })
      await server.sql(
        `CREATE ROLE ann SUPERUSER LOGIN; CREATE ROLE bob SUPERUSER LOGIN PASSWORD '${PASSWORD}'`,
      )
    })
    afterAll(() => server.stop())

    test('the renewal of a connection leaves no complaint in the log of the server', async () => {
      const [pass, from] = [holdClock(), readFileSync(at('log/all'), 'utf8').length]
      const log = () => readFileSync(at('log/all'), 'utf8').slice(from)
      const store = await checked(urlOf('bob', 'sslmode=no-verify'))
      const endsAfterRead = async () => {
        await store.read('shop', patient())
        return log().split(/disconnection: .* user=bob/).length
      }
      // The clock stands until the old connection has ended: a login that seems 10 s old would be cut off.
      for (let round = 0; round < 3; round++) {
        const before = await endsAfterRead()
        pass(10)
        await expect.poll(endsAfterRead, { timeout: 20_000 }).toBeGreaterThan(before)
      }
      expect(log().match(/.*(could not|incomplete|SSL error).*/g)).toBeNull()
    })

    test.each([
      ['bob', 'sslmode=verify-full&sslrootcert=ca.pem&target_session_attrs=read-write'],
      ['bob', 'sslmode=require&sslrootcert=ca.pem&channel_binding=require'],
      ['bob', 'sslmode=require&uselibpqcompat=true&supa=base-pooler.x&pgbouncer=true'],
      ['bob', 'sslmode=no-verify'],
      [
        'bob',
        'sslmode=require&sslaccept=accept_invalid_certs&connection_limit=1&pool_timeout=2&connect_timeout=5',
      ],
      ['ann', 'schema=public&sslmode=require&sslcert=ca.pem&sslidentity=ann.p12&sslpassword=w0rd'],
      [
        'ann',
        'sslmode=verify-ca&uselibpqcompat=true&sslrootcert=ca.pem&sslcert=ann.pem&sslkey=ann.key',
      ],
    ])('%s gets in without a warning: %s', async (role, query) => {
      const warnings = watchWarnings()
      await checked(urlOf(role, query))
      expect(warnings()).toEqual([])
    })

    test.each([
      ['bob', '', 'demand TLS'],
      ['bob', 'sslmode=require', 'sslrootcert'],
      ['bob', 'sslrootcert=system', 'sslrootcert'],
      ['bob', 'sslrootcert=absent.pem', 'cannot be read (ENOENT)'],
      ['bob', 'sslrootcert=ca.key', 'no whole certificate'],
      ['ann', 'sslrootcert=ca.pem', 'check sslcert and sslkey'],
      ['ann', 'sslrootcert=ca.pem&sslcert=ann.pem&sslkey=stranger.key', 'does not fit'],
      ['ann', 'sslcert=ca.pem&sslidentity=ann.p12&sslpassword=wrong-w0rd', 'sslpassword'],
      ['admin', 'options=-c%20no_such=1', 'no_such'],
      ['admin', 'sslnegotiation=quick', 'sslnegotiation'],
    ])('%s is refused with %s', async (role, query, words) => {
      expect(await refusalOf(checked(urlOf(role, query)))).toContain(words)
    })

    test.runIf('getCACertificates' in tls)(
      'sslrootcert=system trusts the authorities of the system',
      async () => {
        const program = `import { recordOf } from ${JSON.stringify(new URL('../examples/alone.ts', import.meta.url))}
      console.log(await recordOf(process.argv[1], 'shop'))`
        const args = ['--conditions=@holdfast/source', '--input-type=module', '-e', program]
        const env = { ...process.env, SSL_CERT_FILE: at('ca.pem'), NO_COLOR: '1' }
        expect(
          String(
            execFileSync(process.execPath, [...args, urlOf('bob', 'sslrootcert=system')], { env }),
          ),
        ).toBe('undefined\n')
      },
    )

    test('renewed files are read again, but not while they are half written', async () => {
      const install = (name: string, end: string) => copyFileSync(at(name + end), at(`live${end}`))
      install('server', '.pem')
      install('server', '.key')
      const store = open(urlOf('ann', 'sslrootcert=ca.pem&sslcert=live.pem&sslkey=live.key'))
      const check = () => store.check('shop', patient()).finally(() => store.close())
      expect(await refusalOf(check())).toContain('sslcert')
      install('ann', '.pem')
      install('ann', '.key')
      // A slow read serves the next connection.
      await expect.poll(check).toBeUndefined()
      install('server', '.key')
      await expect(check()).resolves.toBeUndefined()
    })

    test('fsync may be off only where the standby of Neon keeps the log', async () => {
      await checked(server.urlOf())
      await server.configure('fsync', 'off')
      onTestFinished(() => server.configure('fsync', 'on'))
      expect(await refusalOf(checked(server.urlOf()))).toContain('fsync is off')
      await server.configure('synchronous_standby_names', 'walproposer')
      onTestFinished(() => server.configure('synchronous_standby_names', ''))
      await checked(server.urlOf())
    })

    test("a pool's Client, stream and password function serve, and its parsers do no harm", async () => {
      const [stream, password, made] = [
        vi.fn(() => new Socket()),
        vi.fn(async () => PASSWORD),
        vi.fn(),
      ]
      class Client extends pg.Client {
        readonly witness = made()
      }
      const types = { getTypeParser: () => () => 'parsed' }
      const options = { host: '127.0.0.1', port: server.port, user: 'admin', database: 'postgres' }
      const store = await checked(
        new pg.Pool({ ...options, Client, stream, password, types, query_timeout: 1 }),
      )
      expect(await store.read('shop', patient())).toBeUndefined()
      for (const used of [stream, password, made]) expect(used).toHaveBeenCalled()
    })

    test('a subclass of Pool may have its own constructor, which runs only once', async () => {
      const made = vi.fn()
      class Database extends pg.Pool {
        constructor(role: string) {
          super({ connectionString: server.urlOf(role) })
          made()
        }
      }
      await checked(new Database('admin'))
      expect(made).toHaveBeenCalledOnce()
    })

    test('listeners see the end of each client, and the pool emits nothing', async () => {
      const clients = new Set()
      const pool = new pg.Pool({ connectionString: server.urlOf() })
      pool.on('connect', (one) => clients.add(one)).on('remove', (one) => clients.delete(one))
      const emit = vi.spyOn(pool, 'emit')
      const store = await checked(pool)
      expect(clients.size).toBeGreaterThan(0)
      await store.close()
      await expect.poll(() => clients.size).toBe(0)
      expect(emit).not.toHaveBeenCalled()
    })

    test('direct TLS works', async ({ skip }) => {
      const [{ server_version_num: version }] = await server.sql('SHOW server_version_num')
      skip(Number(version) < 170_000, 'it needs PostgreSQL 17')
      const store = await checked(urlOf('bob', 'sslrootcert=ca.pem&sslnegotiation=direct'))
      expect(await store.read('shop', patient())).toBeUndefined()
    })

    test('an idle connection with TLS does not keep the process alive', async () => {
      const sockets = () => process.getActiveResourcesInfo().filter((it) => it === 'TCPSocketWrap')
      await expect.poll(sockets).toEqual([])
      await checked(urlOf('bob', 'sslrootcert=ca.pem'))
      expect(sockets()).toEqual([])
    })

    test('channel_binding=require without TLS is refused', async () => {
      const connectionString = urlOf('admin', 'channel_binding=require')
      expect(await refusalOf(checked(connectionString))).toContain('add sslmode=verify-full')
    })

    test('a hook that fails is a refusal', async () => {
      const onConnect = () => Promise.reject(new Error('no tenant set'))
      const pool = new pg.Pool({ connectionString: server.urlOf(), onConnect })
      expect(await refusalOf(checked(pool))).toContain('no tenant set')
    })
  },
)

function errorOf(code: string, message: string): Buffer {
  const bytes = Buffer.from(`E....SFATAL\0C${code}\0M${message}\0\0`)
  bytes.writeUInt32BE(bytes.length - 1, 1)
  return bytes
}

test.each([
  ['is no PostgreSQL', 'HTTP/1.1 400 Bad Request\r\n\r\n'],
  ['is no PostgreSQL', 'SSH-2.0-OpenSSH\r\n'],
  ['.PROJECT', errorOf('XX000', 'Tenant or user not found')],
  ['check the host name', errorOf('XX000', 'The endpoint ID is not specified.')],
  ['demand TLS', errorOf('08P01', 'SSL required')],
])('the answer of an imitated server is a refusal: %s', async (words, answer) => {
  const port = await listen(
    createServer((socket) => socket.on('error', String).once('data', () => socket.write(answer))),
  )
  expect(await refusalOf(checked(`postgres://ann:w0rd@127.0.0.1:${port}/shop`))).toContain(words)
})

test.each([
  ['sslmdoe=require', 'sslmdoe'],
  ['sslmode=requier', 'verify-full'],
  ['dbname=other', 'dbname'],
  ['target_session_attrs=standby', 'read-write'],
  ['sslaccept=strict', 'add sslmode'],
  ['table=a&table=b', 'twice'],
  ['application_name=shop?sslmode=require', 'write & before it'],
  ['password=my&w0rd', 'a parameter of the URL'],
])('%s gets one warning', (query, words) => {
  const warnings = watchWarnings()
  postgres(`postgres://ann@db/shop?${query}`)
  expect(warnings()).toEqual([expect.stringContaining(words)])
})

test('an unknown option of a pool gets a warning', () => {
  const warnings = watchWarnings()
  postgres({ options: { host: 'db', searchPath: 'app' } })
  expect(warnings()).toEqual([expect.stringContaining('searchPath')])
})

test.each([
  ['postgres://ann:w0rd@a,b/shop', 'several hosts'],
  ['postgres://ann:w0rd@a:1,b:2/shop', 'several hosts'],
  ['postgres://db/shop?port=none', 'port'],
  ['postgres:shop', 'must have the form'],
  ['postgres://db/shop?replication=database', 'replication'],
])('%s is refused with its cause', (url, words) => expect(() => postgres(url)).toThrow(words))

test.skipIf(process.platform === 'win32')('a file without an end is refused', async () => {
  const url = 'postgres://127.0.0.1:9/shop?sslrootcert=/dev/zero'
  expect(await refusalOf(checked(url))).toContain('it is larger than 1 MiB')
})

test('with channel_binding=require, a server without TLS gets no password', async () => {
  const asksForCleartext = Buffer.from('520000000800000003', 'hex')
  const heard = Promise.withResolvers<string>()
  const server = createServer((socket) => {
    let text = ''
    socket.once('data', () => socket.write(asksForCleartext))
    socket.on('data', (bytes) => {
      text += bytes
      if (text.includes('w0rd')) socket.destroy()
    })
    socket.on('error', () => undefined).on('close', () => heard.resolve(text))
  })
  const url = `postgres://ann:w0rd@127.0.0.1:${await listen(server)}/shop?channel_binding=require`
  const refusal = checked(url).catch(String)
  expect(await heard.promise).not.toContain('w0rd')
  expect(await refusal).toMatch(/^StoreSetupError.*channel_binding/)
})
