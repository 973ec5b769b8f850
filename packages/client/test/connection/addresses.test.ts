import { expect, test } from 'vitest'
import { isAddress, readAddresses } from '../../src/connection/addresses.ts'
import { createOtherNodes, otherAddresses } from '../../src/connection/node-discovery.ts'

test.each([
  ['localhost', 'ws://localhost:7400'],
  ['localhost:7401', 'ws://localhost:7401'],
  ['127.0.0.1:7401', 'ws://127.0.0.1:7401'],
  ['::1', 'ws://[::1]:7400'],
  ['[::1]:7401', 'ws://[::1]:7401'],
  ['7401', 'ws://localhost:7401'],
  [':7401/', 'ws://localhost:7401'],
  ['https://n1:7400', 'wss://n1:7400'],
  ['n1', 'wss://n1:7400'],
  ['n1.example.org:7401', 'wss://n1.example.org:7401'],
  ['2001:db8::7', 'wss://[2001:db8::7]:7400'],
  ['ws://127.0.0.1:7401', 'ws://127.0.0.1:7401'],
  ['wss://n1', 'wss://n1'],
  ['https://gateway/locks/', 'wss://gateway/locks/'],
  ['gateway:443/locks/', 'wss://gateway:443/locks/'],
  ['localhost/locks', 'ws://localhost:7400/locks'],
  ['[0:0:0:0:0:0:0:1]:1', 'ws://[0:0:0:0:0:0:0:1]:1'],
])('%s is the address %s', (typed, address) => {
  expect(readAddresses(typed)).toEqual([address])
})

test('a list may have spaces, and a comma at its end', () => {
  expect(readAddresses('localhost:1, localhost:2,')).toEqual([
    'ws://localhost:1',
    'ws://localhost:2',
  ])
})

test.each([
  ['unix:/Application Support/n1.sock', ['unix:/Application Support/n1.sock']],
  ['unix:/a  b/node 1 , n2', ['unix:/a  b/node 1', 'wss://n2:7400']],
  ['unix:/a b/n1.sock n2 unix:/c d.sock', ['unix:/a b/n1.sock', 'wss://n2:7400', 'unix:/c d.sock']],
  ['unix:/run/n1 n2 n3', ['unix:/run/n1', 'wss://n2:7400', 'wss://n3:7400']],
  ['n1:7400,:7401', ['wss://n1:7400', ':7401']],
  ['unix:/run/a n2:1 n3', ['unix:/run/a', 'wss://n2:1', 'wss://n3:7400']],
  ['["unix:/a b/c", "n2"]', ['unix:/a b/c', 'wss://n2:7400']],
  ["'unix:/a b/c', n2", ['unix:/a b/c', 'wss://n2:7400']],
  ['7400,7401', ['ws://localhost:7400', 'ws://localhost:7401']],
  ['TCP://LocalHost', ['tcp://localhost:7400']],
])('%s is the list %j', (typed, list) => {
  expect(readAddresses(typed)).toEqual(list)
})

test.each([
  './n1.sock',
  'run/n1.sock',
  'n1.sock',
  'ws//localhost:7400',
  '::1:7400',
  '10.0.0.010',
  'wss://10.0.1:7400',
  'tls://192.168.001.010',
  'wss://:password@n1',
  'n1:7400,7401',
])('%s does not end in an address', (typed) => {
  expect(isAddress(readAddresses(typed).at(-1) ?? 'ws://none')).toBe(false)
})

test('what is no address stays, so that whoever dials it can name it', () => {
  expect(readAddresses(['ftp://n1:7400', 'n1:99999', 'two words'])).toEqual([
    'ftp://n1:7400',
    'n1:99999',
    'two words',
  ])
})

test.each([
  ['ws://localhost:1', ['ws://127.0.0.1:2', 'wss://n3:7400']],
  ['ws://localhost:9', ['wss://n3:7400']],
  ['wss://n3:7400', []],
])('a program at %s follows only to addresses that mean the same there', (given, others) => {
  const members = ['ws://127.0.0.1:1', 'ws://127.0.0.1:2', 'wss://n3:7400'].map((address) => ({
    node: address,
    address,
  }))
  expect(otherAddresses(given, { members } as never)).toEqual(others)
})

test('a node that announces localhost is the one at 127.0.0.1', () => {
  const members = ['ws://localhost:1', 'ws://localhost:2'].map((node) => ({ node, address: node }))
  expect(otherAddresses('tcp://127.0.0.1:1', { members } as never)).toEqual(['ws://localhost:2'])
})

test('nodes behind one gateway differ by their paths', () => {
  const members = ['wss://gateway/n1/', 'wss://gateway/n2/'].map((address) => ({
    node: address,
    address,
  }))
  expect(otherAddresses('wss://gateway/n1/', { members } as never)).toEqual(['wss://gateway/n2/'])
})

test('the programs of a large cluster discover different members', async () => {
  const members = Array.from({ length: 30 }, (_, at) => ({
    node: `n${at}`,
    address: `ws://127.0.0.1:${7_400 + at}`,
  }))
  const chosen = new Set<string>()
  for (let program = 0; program < 10; program += 1) {
    const others = createOtherNodes('ws://127.0.0.1:7400', { token: 'a-token-for-the-clients' })
    await others.learn({ node: 'n0', members }, new AbortController().signal)
    for (const address of others.tokens.keys()) chosen.add(address)
  }
  expect(chosen.size).toBeGreaterThan(4)
})
