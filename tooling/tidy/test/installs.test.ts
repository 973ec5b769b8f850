import { describe, expect, test } from 'vitest'
import { readManifest } from '../src/read/manifest.ts'
import { readFiles } from '../src/read/tree.ts'
import { findFileInstallFaults, findPageInstallFaults } from '../src/rules/installs.ts'

const { exports = {}, scripts = {} } = readManifest('.')
const given = Object.keys(exports).map((subpath) => subpath.replace('.', 'holdfast'))

describe("after the README's install, a reader has all imports", () => {
  test('of each page', () => {
    const pages = readFiles((path) => path.endsWith('.md'))
    expect(pages.map(({ path }) => path)).toContain('apps/docs/guides/locks.md')
    expect(pages.flatMap((page) => findPageInstallFaults(page, given))).toEqual([])
  })

  // The examples of the other packages show that package alone, and its README has their install.
  test('of each example of the manual', () => {
    const ofManual = /^(apps\/\w+|packages\/(client|join-cluster))\/examples\/.*\.[mc]?[jt]s$/
    const isForCheckout = (path: string) => Object.values(scripts).join().includes(path)
    const files = readFiles((path) => ofManual.test(path) && !isForCheckout(path))
    expect(files.map(({ path }) => path)).toContain('packages/client/examples/transfer.ts')
    expect(files.flatMap((file) => findFileInstallFaults(file, given))).toEqual([])
  })
})

describe('a seeded fault is seen', () => {
  const faults = (above: string, code: string, below = '') => {
    const text = `${above}\n\`\`\`js\n${code}\n\`\`\`\n${below}`
    return findPageInstallFaults({ path: 'a.md', text }, given)
  }

  test.for([
    ['', "import { connect } from '@holdfast/client'"],
    ['npm install @holdfast/client', "import { connect } from '@holdfast/client'"],
    ['npm install holdfast', "import { embed } from 'holdfast/nodes'"],
    ['npm install pg-pool  # not pg', "const pg = require('pg')"],
    ['', "await import('pg')", 'npm install pg'],
  ])('after "%s" in %s', ([above = '', code = '', below]) => {
    expect(faults(above, code, below)).toHaveLength(1)
  })

  test.for([
    ['', "import 'holdfast/node'\nimport 'node:fs'\nimport './database.ts'"],
    ['Run `npm install yaml pg@8` first.', "import pg from 'pg'"],
    ['npm install ./vendor/holdfast-*.tgz', "import '@holdfast/transport/link'"],
  ])('but not after "%s" in %s', ([above = '', code = '']) => {
    expect(faults(above, code)).toEqual([])
  })

  test('in an example whose comments name no install', () => {
    const file = (text: string) => findFileInstallFaults({ path: 'a.ts', text }, given)
    expect(file("import pg from 'pg'")).toHaveLength(1)
    expect(file("// npm install pg\nimport pg from 'pg'")).toEqual([])
  })
})
