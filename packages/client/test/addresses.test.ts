import { expect, test } from 'vitest'
import { readAddresses } from '../src/connection/addresses.ts'
import { otherAddresses } from '../src/session/other-nodes.ts'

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

test('nodes behind one gateway differ by their paths', () => {
  const members = ['wss://gateway/n1/', 'wss://gateway/n2/'].map((address) => ({
    node: address,
    address,
  }))
  expect(otherAddresses('wss://gateway/n1/', { members } as never)).toEqual(['wss://gateway/n2/'])
})
