/** The pages of the commands and the settings are made from the source. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { settings } from '@holdfast/node/internal/settings'
import { expect, test } from 'vitest'
import { commandsPage } from './reference/commands.ts'
import { splitDefault } from './reference/markdown.ts'
import { settingsPage } from './reference/settings.ts'

const pages = { 'commands.md': await commandsPage(), 'settings.md': settingsPage() }

test.for(Object.entries(pages))('reference/%s is up to date', async ([name, text]) => {
  const advice = `${name} is stale: run \`pnpm reference\`, and commit the page`
  await expect(text, advice).toMatchFileSnapshot(`../reference/${name}`)
})

test('the help of each setting tells the default that a node takes', () => {
  const plain = settings.filter(({ defaultValue }) => /string|number/.test(typeof defaultValue))
  expect(plain.length).toBeGreaterThan(5)
  for (const { key, about, defaultValue } of plain) {
    expect(splitDefault(about).byDefault, key).toBe(String(defaultValue))
  }
})

test('the pages name the variables that the command names, and no others', () => {
  const variablesIn = (text: string) => new Set(text.match(/\bHOLDFAST_[A-Z_]+/g))
  const root = join(import.meta.dirname, '../../..')
  const files = globSync(join(root, '{apps/cli,packages/driver}/src/**/*.ts'))
  const named = variablesIn(files.map((file) => readFileSync(file, 'utf8')).join('\n'))
  expect([...named.difference(variablesIn(Object.values(pages).join('\n')))]).toEqual([])
  expect([...variablesIn(pages['commands.md']).difference(named)]).toEqual([])
})
