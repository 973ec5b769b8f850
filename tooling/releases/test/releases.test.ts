// @module-tag slow
import { execFile } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { describe, expect, test } from 'vitest'
import { entriesOf, HERE, RECORDS } from '../src/checkout/checkout.ts'
import { findTypeBreaks } from '../src/declarations/compare-types.ts'
import { accepted, exemptions } from '../src/declarations/exemptions.ts'
import { findNameBreaks } from '../src/names/names.ts'

const entries = entriesOf(HERE)
// Processes of their own load the built packages. This one would load the sources.
const node = (...words) => promisify(execFile)(process.execPath, words, { env: {} })
let today: Promise<{ stdout: string }> | undefined

describe.for(readdirSync(RECORDS))('a program of release %s', (release) => {
  const record = (file) => readFileSync(join(RECORDS, release, file), 'utf8')

  test('finds its subpaths, exports and types', () => {
    const breaks = findTypeBreaks(record('exports.txt'), entries, exemptions)
    expect(breaks.toSorted()).toEqual((accepted[release] ?? []).toSorted())
  })

  test('finds its commands, flags, settings, variables, routes, metrics and fields', async () => {
    today ??= node(join(import.meta.dirname, '../src/main.ts'))
    expect(findNameBreaks(record('names.txt'), (await today).stdout)).toEqual([])
  })
})

test('what require.resolve finds has its named exports', async () => {
  const script = `
    const { createRequire } = await import('node:module')
    const { pathToFileURL } = await import('node:url')
    for (const { specifier, code } of ${JSON.stringify(entries)}) {
      const file = createRequire(code).resolve(specifier)
      if (file === code) continue
      const [found, all] = [await import(pathToFileURL(file)), await import(pathToFileURL(code))]
      if (Object.keys(all).some((name) => !(name in found))) console.log(specifier)
    }`
  expect((await node('--input-type=module', '--eval', script)).stdout).toBe('')
})
