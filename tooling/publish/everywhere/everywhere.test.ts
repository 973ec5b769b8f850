/** The packages in a project of somebody else, with the supported releases of Node.js and with the tools that people use. */
import { readFile } from 'node:fs/promises'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { type Consumer, createConsumer, nodeOf, weigh, whyNoOtherNodes } from '../consumer.ts'

const tools = { esbuild: '0.28', jest: '30', vitest: '5' }
let consumer: Consumer

beforeAll(async () => {
  consumer = await createConsumer(['@holdfast/client', '@holdfast/node', '@holdfast/cli'], tools)
})
afterAll(() => consumer.remove())

/** The first supported release that conda-forge has, and the latest. */
describe.each(['26.1.0', '26'])('Node.js %s', (version) => {
  let node: string
  beforeEach(async ({ skip }) => {
    skip(whyNoOtherNodes !== undefined, whyNoOtherNodes)
    node ??= await nodeOf(version, consumer)
  })

  test.each(['import.mjs', 'require.cjs', 'blocked.mjs'])('%s takes locks', async (file) => {
    expect(await consumer.run(node, [file])).toBe('done\n')
  })

  test.each(['before', 'after'])('Vitest fakes time %s it loads the packages', async (order) => {
    const vitest = ['node_modules/vitest/vitest.mjs', 'run', 'fake-time.test.mjs']
    expect(await consumer.run(node, vitest, { FAKED: order })).toMatch(/Tests +1 passed/)
  })

  test.each(['before', 'after'])('Jest fakes time %s it loads the packages', async (order) => {
    const jest = [
      '--experimental-vm-modules',
      'node_modules/jest/bin/jest.js',
      'fake-time.test.cjs',
    ]
    expect(await consumer.run(node, jest, { FAKED: order })).toMatch(/Tests: +1 passed/)
  })
})

test('Jest requires the packages as ES modules', async () => {
  const jest = ['--experimental-vm-modules', 'node_modules/jest/bin/jest.js', 'require.test.cjs']
  expect(await consumer.run(process.execPath, jest)).toMatch(/Tests: +1 passed/)
})

test.each([
  ['require.cjs', 'cjs'],
  ['import.mjs', 'esm'],
])('esbuild bundles %s', async (file, format) => {
  const bundle = `bundled-${file}`
  const options = ['--bundle', '--platform=node', `--format=${format}`, `--outfile=${bundle}`]
  await consumer.run('node_modules/.bin/esbuild', [file, ...options])
  expect(await consumer.run(process.execPath, [bundle])).toBe('done\n')
})

const command = 'node_modules/@holdfast/cli/dist/main.js'

test.for([
  ['24', ['import.mjs', 'require.cjs', command]],
  ['22', ['import.mjs', 'require.cjs', command]],
] as const)(
  'Node.js %s is told in a sentence that it is too old',
  async ([version, files], { skip }) => {
    skip(whyNoOtherNodes !== undefined, whyNoOtherNodes)
    const sentence = `Holdfast needs Node.js 26 or later, and this is ${version}`
    const node = await nodeOf(version, consumer)
    for (const file of files) {
      const said = await consumer.run(node, [file])
      expect(said).toContain(sentence)
      expect(said).not.toMatch(/^ +at /m)
    }
  },
)

test('the client weighs what the README says', async () => {
  const client = await createConsumer(['@holdfast/client'])
  const { packages, megabytes } = await weigh(client.folder)
  await client.remove()
  const readme = await readFile('packages/client/README.md', 'utf8')
  const said = /(\d+) packages with ([\d.]+) MB/.exec(readme)
  expect(Number(said?.[1])).toBe(packages)
  expect(Number(said?.[2])).toBeCloseTo(megabytes, 0)
})
