import { createRequire } from 'node:module'
import { expect, test, vi } from 'vitest'
import { newLink } from '../src/driver/login.ts'
import { readSettings } from '../src/settings.ts'

vi.mock('pg', () => Promise.reject(new Error('not found')))
const { Client } = createRequire(import.meta.url)('pg')
const url = 'postgres://127.0.0.1:1/shop'

test('where pg cannot be imported, a pool lends one client, once', async () => {
  const release = vi.fn()
  const connect = vi.fn(async () => Object.assign(new Client(), { release }))
  const settings = readSettings({ options: { connectionString: url }, connect })
  await newLink(settings)
  expect((await newLink(settings)).client).toBeInstanceOf(Client)
  expect([connect.mock.calls.length, release.mock.calls.length]).toEqual([1, 1])
})

test('with a URL, the error says how to install pg', async () => {
  await expect(newLink(readSettings(url))).rejects.toThrow('npm install pg')
})
