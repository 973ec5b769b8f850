import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { readConfiguration } from '../../src/daemon/configuration.ts'
import { checkOptions } from '../../src/options/check-options.ts'

const empty = { flags: {}, environment: {} }
const secret = 'a-secret-of-some-length'

function faults(sources: Partial<Parameters<typeof readConfiguration>[0]>): readonly string[] {
  const read = readConfiguration({ ...empty, ...sources })
  return read.ok ? [] : read.faults
}

describe('configuration', () => {
  test.each([
    ['40000 entries', `{ "peers": [${'0,'.repeat(40_000)}] }`],
    ['200 keys', `{ ${'"port": 1,'.repeat(201)} }`],
    ['32 levels', `{ "peers": ${'['.repeat(3_000)}${']'.repeat(3_000)} }`],
  ])('refuses a file with more than %s before it is parsed', (limit, text) => {
    const file = { name: 'n.json', text }
    expect(faults({ file })).toEqual([expect.stringContaining(`n.json has more than ${limit}`)])
  })

  test('counts no bracket in a text or a comment', () => {
    const many = '['.repeat(40)
    const text = `{ "name": "n1", /* ${many} */ "dataDir": "\\"${many}" // ${many}\n}`
    expect(faults({ file: { name: 'n.json', text } })).toEqual([])
  })

  test('needs a name and has a default for everything else', () => {
    expect(readConfiguration({ ...empty, flags: { name: 'n1' } })).toEqual({
      ok: true,
      settings: {
        name: 'n1',
        cluster: 'holdfast',
        host: '127.0.0.1',
        port: 7400,
        peers: [],
        votes: 1,
        weight: 1,
        witness: false,
        permanent: false,
        join: false,
        quickStart: false,
        sessionLeaseMs: 10_000,
        shutdownTimeoutMs: 5_000,
        httpHost: '127.0.0.1',
        log: 'text',
        logLevel: 'info',
      },
    })
    expect(faults({})).toEqual(['name is missing: give --name NAME, HOLDFAST_NAME or "name"'])
  })

  test('takes the file that the README shows', () => {
    const readme = readFileSync(new URL('../../README.md', import.meta.url), 'utf8')
    const [, text = ''] = /```json\n(.*?)```/s.exec(readme) ?? []
    const environment = { HOLDFAST_PEER_TOKEN: secret }
    expect(faults({ environment, file: { name: 'n1.json', text } })).toEqual([])
  })

  test('a flag wins over a variable, a variable over the file', () => {
    const file = { name: 'node.json', text: '{ "name": "file", "port": 1, "votes": 3 }' }
    const environment = { HOLDFAST_NAME: 'variable', HOLDFAST_PORT: '2' }
    const read = readConfiguration({ flags: { name: 'flag' }, environment, file })
    expect(read).toMatchObject({ ok: true, settings: { name: 'flag', port: 2, votes: 3 } })
  })

  test.each([['n2=ws://a:1'], [['n2=ws://a:1', 'n3=ws://b:1']]])(
    'takes the peers %j in the file, and ignores the variables of a Kubernetes service',
    (peers) => {
      const text = JSON.stringify({ name: 'n1', peers, peerToken: secret })
      const environment = {
        HOLDFAST_PORT: 'tcp://10.0.0.1:7400',
        HOLDFAST_SERVICE_HOST: '10.0.0.1',
        HOLDFAST_PORT_7400_TCP_PROTO: 'tcp',
      }
      expect(faults({ environment, file: { name: 'node.json', text } })).toEqual([])
    },
  )

  test('reads the short form of peers', () => {
    const flags = { name: 'n1', peers: 'n2=ws://a:1,n3*2=wss://b:2', peerToken: secret }
    expect(readConfiguration({ ...empty, flags })).toMatchObject({
      settings: {
        peers: [
          { node: 'n2', address: 'ws://a:1', votes: 1 },
          { node: 'n3', address: 'wss://b:2', votes: 2 },
        ],
      },
    })
  })

  test.each([
    ['n2=localhost:7632,n3=b'],
    [
      [
        { node: 'n2', address: 'localhost:7632' },
        { node: 'n3', address: 'b' },
      ],
    ],
  ])('completes the addresses of the peers %j as those of a client', (peers) => {
    const text = JSON.stringify({ name: 'n1', peers, peerToken: secret })
    expect(readConfiguration({ ...empty, file: { name: 'node.json', text } })).toMatchObject({
      settings: { peers: [{ address: 'ws://localhost:7632' }, { address: 'wss://b:7400' }] },
    })
  })

  test('names the key, the source and the fix', () => {
    const file = { name: 'node.json', text: '{ "votes": -1, "prot": 7400, "timing": "quick" }' }
    const environment = { HOLDFAST_PORT: '99999', HOLDFAST_CLUSTR: 'x' }
    expect(faults({ flags: { name: 'n 1' }, environment, file })).toEqual([
      'prot: unknown in line 1 of the file node.json; did you mean port?',
      'HOLDFAST_CLUSTR: unknown variable; did you mean HOLDFAST_CLUSTER?',
      'name: "n 1" in the flag --name must be 1 to 64 characters of a-z A-Z 0-9 . _ -',
      'port: 99999 in the variable HOLDFAST_PORT must be a whole number from 0 to 65535',
      'votes: -1 in line 1 of the file node.json must be a whole number from 0 to 100',
      'timing: "quick" in line 1 of the file node.json must be default, fast or wan',
    ])
  })

  test('takes one list of peers for all nodes', () => {
    const flags = { name: 'n1', peers: 'n1=ws://a:1,n2=ws://b:1', peerToken: 'a-token-for-nodes' }
    const peers = [{ node: 'n2', address: 'ws://b:1', votes: 1 }]
    expect(readConfiguration({ ...empty, flags })).toMatchObject({ ok: true, settings: { peers } })
  })

  test('takes a weight from 0 to 10', () => {
    const read = readConfiguration({ ...empty, flags: { name: 'n1', weight: '0' } })
    expect(read).toMatchObject({ ok: true, settings: { weight: 0 } })
    expect(faults({ flags: { name: 'n1', weight: '11' } })).toEqual([
      'weight: 11 in the flag --weight must be a whole number from 0 to 10',
    ])
  })

  test('does not show a secret that is wrong', () => {
    expect(faults({ flags: { name: 'n1', clientToken: 'short' } })).toEqual([
      'clientToken: the value in the flag --client-token must be a text of 16 to 256 visible ASCII characters, without spaces or line breaks',
    ])
  })

  test('a file that is no JSON object is one clear fault', () => {
    const file = { name: 'node.json', text: '[1]' }
    expect(faults({ flags: { name: 'n1' }, file })).toEqual([
      'the file node.json must hold one JSON object',
    ])
  })

  test('settings that do not go together are told', () => {
    expect(faults({ flags: { name: 'n1', peers: 'n2=ws://a:1' } })).toHaveLength(1)
    expect(faults({ flags: { name: 'n1', join: 'true' } })).toHaveLength(1)
    expect(faults({ flags: { name: 'n1', tlsCert: 'a.pem' } })).toHaveLength(1)
    expect(faults({ flags: { name: 'n1', host: '0.0.0.0' } })).toEqual([
      'host: other machines come in at 0.0.0.0, which needs TLS: give --tls-cert FILE and --tls-key FILE, or listen on 127.0.0.1',
    ])
    const tls = { tlsCert: 'a.pem', tlsKey: 'a.key' }
    const read = readConfiguration({ ...empty, flags: { name: 'n1', host: '0.0.0.0', ...tls } })
    expect(read.ok).toBe(true)
  })
})

describe('as people write it', () => {
  const file = (text: string) => ({ name: 'node.json', text })

  test('a file with comments, a last comma, quoted numbers and other spellings of keys', () => {
    const text = `// ours
      { "Name": "N1", "port": "7401", /* soon */ "shutdown-timeout-ms": "1.1s", "quick_start": 1, "witness": "No", }`
    expect(readConfiguration({ ...empty, file: file(text) })).toMatchObject({
      settings: {
        name: 'N1',
        port: 7_401,
        shutdownTimeoutMs: 1_100,
        quickStart: true,
        witness: false,
      },
    })
  })

  test('variables with capitals, quotes, line ends and spaces', () => {
    const environment = {
      HOLDFAST_NAME: 'N1\r',
      HOLDFAST_PORT: '"7401"',
      HOLDFAST_LOG_LEVEL: 'WARNING',
      HOLDFAST_JOIN: 'On\r',
      HOLDFAST_DATA_DIR: ' "/var/Data"\r',
      HOLDFAST_VOTES: '\r',
      HOLDFAST_PEERS: 'n2 = a:1 n3*2=WSS://b:2/',
      HOLDFAST_PEER_TOKEN: `${secret}\n`,
    }
    expect(readConfiguration({ ...empty, environment })).toMatchObject({
      settings: {
        name: 'N1',
        port: 7_401,
        logLevel: 'warn',
        join: true,
        dataDir: '/var/Data',
        votes: 1,
        peers: [{ address: 'wss://a:1' }, { address: 'wss://b:2', votes: 2 }],
        peerToken: secret,
      },
    })
  })

  test.each([
    ['{\n  "name": "n1"\n  "port": 1\n}', 'is no JSON at line 3, column 3'],
    ['{ "peerToken": unquoted }', 'is no JSON at line 1, column 16'],
    [
      '{ "name": "n1", "peers": [{ "node": "n 2", "address": "a", "votes": "2" }] }',
      'peers[0].node: "n 2" in line 1',
    ],
    ['{ "name": "n1", "peers": "n2=a n3=ftp://b" }', 'peers[1].address: "ftp://b" in line 1'],
    ['\n', 'the file node.json is empty'],
    ['{ "name": "n1", "dataDir": "gr\ufffdn" }', 'is not UTF-8, but perhaps Latin-1'],
    ['{ "name": "n1", "shutdownTimeoutMs": "10.000" }', 'must be a whole number'],
    ['{ "name": "n1", "join": "" }', 'must be true or false'],
  ])('%j gets one fault, with its cause', (text, cause) => {
    expect(faults({ file: file(text) })).toEqual([expect.stringContaining(cause)])
    expect(faults({ file: file(text) })[0]).not.toContain('unquoted')
  })

  test.each(['HOLDFAST_ACCESS_TOKEN', 'HOLDFAST_ACCESS_TOKEN_FILE'])(
    '%s changes no setting',
    (name) => {
      const named = { ...empty, flags: { name: 'n1' } }
      expect(readConfiguration({ ...named, environment: { [name]: secret } })).toEqual({
        ...readConfiguration(named),
        warnings: [expect.stringContaining('a node does not read this variable')],
      })
    },
  )

  test('what counts for nothing gets a warning, and the node starts', () => {
    const environment = {
      HOLDFAST_ADDRESS: 'n1',
      holdfast_port: '1',
      HOLDFAST_TLS_CA: 'ca.pem',
      HOLDFAST_CLIENT_TOKEN: secret,
      HOLDFAST_CLIENT_TOKEN_FILE: 'token',
    }
    const text = '{ "name": "a",\n"name": "b" }'
    expect(readConfiguration({ ...empty, environment, file: file(text) })).toMatchObject({
      settings: { name: 'b' },
      warnings: [
        'name: given again in line 2 of the file node.json; the last one counts',
        'HOLDFAST_ADDRESS: a node does not read this variable; see holdfast node --help',
        'holdfast_port: unknown variable; did you mean HOLDFAST_PORT?',
        'tlsCa: counts for nothing without tlsCert and tlsKey',
        'clientTokenFile: is not read, because clientToken is given, too',
      ],
    })
  })
})

test.each([
  ['sessionLeaseMs', 1],
  ['sessionLeaseMs', 3_600_000],
  ['locksMax', 0],
  ['locksMax', Number.POSITIVE_INFINITY],
])('createNode takes %s of %d, and a daemon does not', (key, value) => {
  expect(() => checkOptions({ name: 'n1', limits: { [key]: value } })).not.toThrow()
  expect(faults({ flags: { name: 'n1', [key]: String(value) } })).toHaveLength(1)
})
