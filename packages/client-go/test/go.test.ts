/** Runs Go's own tools on the module, and its programs on a real cluster. */
import { execFile, spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type Stage, startStage } from '@holdfast/cli/internal'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'

const MODULE = fileURLToPath(new URL('..', import.meta.url))
/** Go must fetch nothing: the module has no dependencies. */
const OFFLINE = { GOPROXY: 'off', GOTOOLCHAIN: 'local', GOWORK: 'off', GOFLAGS: '-buildvcs=false' }
const README = readFileSync(join(MODULE, 'README.md'), 'utf8')

const has = (program: string): boolean => spawnSync(program, ['-h']).error === undefined
const hasGo = has('go')

/** Resolves with all output. Rejects with it when the program fails. */
function run(words: readonly string[], env = process.env, cwd = MODULE): Promise<string> {
  const [program = '', ...rest] = words
  return new Promise((resolve, reject) => {
    execFile(program, rest, { cwd, env: { ...env, ...OFFLINE } }, (error, stdout, stderr) => {
      if (error === null) resolve(stdout + stderr)
      else reject(new Error(`${error.message}\n${stdout}`))
    })
  })
}

test('the README shows the example as it is', () => {
  expect(README).toContain(readFileSync(join(MODULE, 'examples/invoice/main.go'), 'utf8'))
})

describe.skipIf(!hasGo)('the sources (skipped where go is not installed)', () => {
  test('gofmt changes nothing', async () => {
    expect(await run(['gofmt', '-s', '-d', '.'])).toBe('')
  })

  test.for(['linux', 'darwin', 'windows'])(
    'go vet finds nothing for %s',
    { tags: 'slow' },
    async (GOOS) => {
      expect(await run(['go', 'vet', './...'], { ...process.env, GOOS })).toBe('')
    },
  )

  test.skipIf(!has('staticcheck'))(
    'staticcheck finds nothing (skipped where staticcheck is not installed)',
    { tags: 'slow' },
    async () => {
      expect(await run(['staticcheck', '-checks', 'all', './...'])).toBe('')
    },
  )
})

describe.skipIf(!hasGo)(
  'on a cluster (skipped where go is not installed)',
  { tags: 'slow' },
  () => {
    let stage: Stage
    beforeAll(async () => {
      stage = await startStage()
    })
    afterAll(() => stage.close())

    test.skipIf(!has('gcc'))('go test -race (skipped where gcc is not installed)', async () => {
      const { socket } = await stage.startAgent()
      const words = ['go', 'test', '-race', '-count=1', '-timeout=5m', '-v', '.']
      const output = await run(words, { ...stage.env, STAGE_AGENT: socket })
      expect(output).toContain('--- PASS: TestGoroutinesTakeTurnsWithRisingTokens')
      expect(output).not.toContain('--- SKIP')
    })

    test('a new module gets the client and runs the example, as the README says', async () => {
      const folder = join(stage.folder, 'shop')
      mkdirSync(folder)
      cpSync(join(MODULE, 'examples/invoice/main.go'), join(folder, 'main.go'))
      const [, steps = ''] = /```sh\n(.*?)```/s.exec(README) ?? []
      const script = `${steps.replace('/path/to/holdfast', '"$1"')}go run .`
      const output = await run(
        ['sh', '-ec', script, 'sh', join(MODULE, '../..')],
        stage.env,
        folder,
      )
      expect(output).toMatch(/^billed with token [1-9]\d*$/m)
    })

    test('holdfast certify passes the puppet', async () => {
      const puppet = join(stage.folder, 'puppet')
      await run(['go', 'build', '-o', puppet, './internal/puppet'])
      const output = await run([stage.holdfast, 'certify', puppet], stage.env)
      expect(output).toMatch(/^\d+ passed: the client is certified$/m)
    })
  },
)
