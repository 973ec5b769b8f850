// @module-tag extended
/** The package `holdfast` as it is installed: its size, its notice, its links, and that pruning left it whole. */
import { existsSync, globSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { createNode } from '@holdfast/node'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { addProgramsOfRoot, createEmptyFolder } from '../consumer.ts'
import { NOTICES } from '../pack/notices.mjs'
import { CHECKOUT, ENTRIES } from '../pack/root-package.mjs'

const consumer = await createEmptyFolder()
const installed = join(consumer.folder, 'node_modules/holdfast')
const content = join(installed, 'tooling/publish/dist/holdfast')

beforeAll(async () => {
  await consumer.shell(`node "$CHECKOUT"/tooling/publish/pack/tarballs.mjs "$PWD/vendor"
    npm install --offline ./vendor/holdfast.tgz`)
  await addProgramsOfRoot(consumer)
})
afterAll(() => consumer.remove())

const read = (file: string) => readFileSync(file, 'utf8')
const matches = (text: string, pattern: RegExp) =>
  [...text.matchAll(pattern)].map(([, first = '']) => first)
const filesIn = (folder: string) =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))

/** The libraries that have files here, or whose paths esbuild has left in its comments. */
function librariesIn(folder: string): string[] {
  const paths = filesIn(folder).flatMap((file) => [
    relative(folder, file),
    ...matches(read(file), /^\/\/ (\S+)$/gm),
  ])
  const names = matches(paths.join('\n'), /^.*node_modules\/((?:@[\w.-]+\/)?[\w.-]+)/gm)
  return [...new Set(names)].filter((name) => !name.startsWith('@holdfast/'))
}

/** The libraries that a notice lists with version, licence and licence text. */
const listedIn = (folder: string) =>
  matches(read(join(folder, NOTICES)), /^## (\S+) \d+\.\d+\.\d+ \(.+\)\n\n~~~text\n[^~]{500}/gm)

const deadLinksOf = (page: string) =>
  matches(read(page), /\]\(([^):#\s]+)[)#]/g)
    .map((link) => relative(installed, join(dirname(page), link)))
    .filter((path) => !existsSync(join(installed, path)))

test('it has at most 15 MB, with its libraries and the manual', () => {
  const bytes = filesIn(installed).reduce((sum, file) => sum + statSync(file).size, 0)
  expect(bytes).toBeLessThanOrEqual(15e6)
})

test.each(['node', 'client'])("the text of the %s's thread needs little memory", (name) => {
  const { code } = JSON.parse(read(join(content, `${name}-thread.json`)))
  expect(code.match(/[\u0100-\uffff]/g)).toBeNull()
  const modulesAsMethods = code.match(/\(\{_\(/g) ?? []
  expect(modulesAsMethods.length).toBeGreaterThan(100)
})

test('its notice lists each library in it', () => {
  const found = librariesIn(installed)
  expect(found).toEqual(expect.arrayContaining(['zod', 'cross-spawn']))
  expect(listedIn(content)).toEqual(expect.arrayContaining([...found, 'ws', 'pg']))
})

test.each([
  ['client', ['@msgpack/msgpack', 'leven', 'ws']],
  ['transport', ['@msgpack/msgpack']],
  ['transport-ws', ['ws']],
])('the notice of @holdfast/%s lists %j', async (name, libraries) => {
  await consumer.shell(`mkdir ${name}; tar -xf vendor/holdfast-${name}-[0-9]*.tgz -C ${name}`)
  expect(listedIn(join(consumer.folder, name, 'package/dist'))).toEqual(libraries)
})

test('the links of its README work, and so do those within the manual', () => {
  expect(deadLinksOf(join(installed, 'README.md'))).toEqual([])
  const pages = filesIn(join(installed, 'apps')).filter((file) => file.endsWith('.md'))
  expect(pages.flatMap(deadLinksOf).filter((path) => /^apps\/docs\/.*\.md$/.test(path))).toEqual([])
})

test('both module formats export what the packages do, with the same class names', async () => {
  const pairs = Object.entries(ENTRIES).map(([name, entry]) => {
    const [folder = ''] = globSync(join(CHECKOUT, `{apps,packages}/${entry.split('/')[1]}`))
    return [join(content, name), `${folder}/`, entry]
  })
  const program = `const isClass = (value) => typeof value === 'function' && /^class\\b/.test(value)
    const namesOf = (all) => Object.entries(all).map(([key, one]) => [key, isClass(one) && one.name]).sort()
    for (const [bundle, folder, entry] of ${JSON.stringify(pairs)}) {
      const original = namesOf(require('node:module').createRequire(folder)(entry))
      for (const ending of ['.js', '.cjs']) assert.deepEqual(namesOf(require(bundle + ending)), original)
    }`
  expect(await consumer.run(process.execPath, ['--eval', program])).toBe('')
})

test('the types of each entry are complete', async () => {
  const entries = Object.keys(ENTRIES).map((name) => join(content, `${name}.d.ts`))
  const strict = ['--noEmit', '--strict', '--module', 'nodenext', '--lib', 'es2024']
  const ofNode = ['--types', 'node', '--typeRoots', join(CHECKOUT, 'node_modules/@types')]
  expect(await consumer.run('tsc', [...strict, ...ofNode, 'strict.mts', ...entries])).toBe('')
})

test.each(['import.mjs', 'blocked.mjs'])('%s takes locks', async (file) => {
  expect(await consumer.run(process.execPath, [file])).toBe('done\n')
})

test.each(['unlimited', '2000000'])(
  'a program that has removed its installation blocks, under ulimit -v %s',
  async (limit) => {
    await using node = await createNode({ name: 'n1', listen: { port: 0 }, quickStart: true })
    const line = `ulimit -c 0; ulimit -v ${limit}; node removed.mjs ${node.address}`
    expect(await consumer.shell(line)).toBe('done\n')
  },
)

test('embed has its thread', async () => {
  const program = "import('./embedded.mjs').then((it) => it.blockEmbedded(0)).then(console.log)"
  expect(await consumer.run(process.execPath, ['-e', program])).toBe('done\n')
})
