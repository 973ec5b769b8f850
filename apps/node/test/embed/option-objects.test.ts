/** The options of a node mean the same in any kind of object. */
import { join } from 'node:path'
import type { OptionNames } from '@holdfast/primitives/internal'
import { sqlite } from '@holdfast/store-sqlite'
import { expect, test } from 'vitest'
import * as z from 'zod'
import { createNode, embed } from '../../src/index.ts'
import { OF_NODE } from '../../src/options/option-names.ts'
import { optionsSchema } from '../../src/options/option-schema.ts'
import { folderOfTest } from '../support/folder.ts'

/** An object that has these options only as getters of its class. */
function asGetters<Options extends object>(options: Options): Options {
  class Settings {}
  for (const [key, value] of Object.entries(options))
    Object.defineProperty(Settings.prototype, key, { get: () => value })
  return new Settings() as Options
}

function pathsOfSchema(schema: unknown): string[] {
  if (schema instanceof z.ZodOptional || schema instanceof z.ZodArray)
    return pathsOfSchema(schema.unwrap())
  if (schema instanceof z.ZodUnion) return schema.options.flatMap(pathsOfSchema)
  if (!(schema instanceof z.ZodObject)) return []
  return Object.entries(schema.shape).flatMap(([key, inner]) => below(key, pathsOfSchema(inner)))
}

function pathsOf(names: OptionNames = new Map()): string[] {
  return [...names].flatMap(([key, inner]) => below(key, pathsOf(inner)))
}

const below = (key: string, paths: string[]) => [key, ...paths.map((path) => `${key}.${path}`)]

test('`OF_NODE` has each option of the schema', () => {
  expect(pathsOf(OF_NODE)).toEqual(expect.arrayContaining(pathsOfSchema(optionsSchema)))
})

test('`createNode` and `connect` read getters, also nested ones', async () => {
  const limits = asGetters({ locksMax: 1 })
  await using node = await createNode(asGetters({ name: 'of-a-class', limits }))
  await using cluster = await node.connect(asGetters({ name: 'its-program' }))
  const space = cluster.lockspace('s')
  await space.acquire('a')
  expect(cluster.node).toBe('of-a-class')
  expect(await space.whoHas('a')).toContain('its-program')
  await expect(space.acquire('b')).rejects.toMatchObject({ name: 'LockQuotaError' })
})

test.each([false, true])('so does `embed`, with lazy: %s', async (lazy) => {
  const connect = asGetters({ name: 'its-program' })
  const place = {
    store: sqlite(join(await folderOfTest(), 'h.db')),
    listen: { port: 0 },
    quickStart: true,
  }
  await using cluster = await embed(asGetters({ ...place, name: 'of-a-class', lazy, connect }))
  const space = cluster.lockspace('s')
  await space.acquire('a')
  expect(cluster.node).toBe('of-a-class')
  expect(await space.whoHas('a')).toContain('its-program')
})
