import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'

const root = fileURLToPath(new URL('../../..', import.meta.url))

test('each class of errors that a program can catch extends PlainError, or has its own toJSON', () => {
  const files = globSync(['packages/*/src/**/*.ts', 'apps/node/src/**/*.ts'], { cwd: root })
  const bare = files.filter((file) => {
    const text = readFileSync(join(root, file), 'utf8')
    return /class \w+ extends (Type|Range)?Error\b/.test(text) && !/\btoJSON\(/.test(text)
  })
  expect(files.length).toBeGreaterThan(100)
  expect(bare).toEqual([])
})
