/** Runs Go's own tools on the module, and its programs on a real cluster. */
import { execFile, spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type Stage, startStage } from '@holdfast/cli/internal'
import type { Lockspace } from '@holdfast/client'
import { leaderElection, runOnce, semaphore } from '@holdfast/client/recipes'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'

const MODULE = fileURLToPath(new URL('..', import.meta.url))
/** Go must fetch nothing: the module has no dependencies. */
const OFFLINE = { GOPROXY: 'off', GOTOOLCHAIN: 'local', GOWORK: 'off', GOFLAGS: '-buildvcs=false' }
const read = (file: string): string => readFileSync(join(MODULE, file), 'utf8')
const README = read('README.md')
const EXAMPLE = read('examples/invoice/main.go')
const PATH = /^module (.+)/m.exec(read('go.mod'))?.[1]
const ONCE = { atLeastMs: 3_600_000 }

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
  expect(README).toContain(EXAMPLE)
})

test('the module has the licence of the project', () => {
  expect(read('LICENSE')).toBe(read('../../LICENSE'))
})

describe.skipIf(!hasGo)('the sources (skipped where go is not installed)', () => {
  test('gofmt changes nothing', async () => {
    expect(await run(['gofmt', '-s', '-d', '.'])).toBe('')
  })

  async function vet(GOOS: string): Promise<void> {
    expect(await run(['go', 'vet', './...'], { ...process.env, GOOS })).toBe('')
  }

  test('go vet finds nothing', { tags: 'slow' }, () => vet('linux'))
  test.for(['darwin', 'windows'])('go vet finds nothing for %s', { tags: 'extended' }, vet)

  test.skipIf(!has('staticcheck'))(
    'staticcheck finds nothing (skipped where staticcheck is not installed)',
    { tags: 'extended' },
    async () => {
      expect(await run(['staticcheck', '-checks', 'all', './...'])).toBe('')
    },
  )
})

describe.skipIf(!hasGo)(
  'on a cluster (skipped where go is not installed)',
  { tags: 'extended' },
  () => {
    let stage: Stage
    beforeAll(async () => {
      stage = await startStage()
    })
    afterAll(() => stage.close())

    /** The other side of `TestRecipesAreSharedWithNode`. Resolves when Go has led. */
    async function playNode(shared: Lockspace, start: () => void): Promise<void> {
      await using _slot = await semaphore(shared, 'exports', { slots: 3 }).acquire()
      await using _gate = await shared.acquire('until Go leads')
      await runOnce(shared, 'run by Node', ONCE, () => undefined)
      await leaderElection(shared, 'led by Node').lead('Node', async () => {
        start()
        for await (const { about } of leaderElection(shared, 'led by Go').follow())
          if (about === 'Go') return
      })
    }

    test.skipIf(!has('gcc'))('go test -race (skipped where gcc is not installed)', async () => {
      const { socket } = await stage.startAgent()
      const shared = stage.cluster.lockspace('shared')
      const ready = Promise.withResolvers<void>()
      const words = ['go', 'test', '-race', '-count=1', '-timeout=5m', '-v', './...']
      const [output] = await Promise.all([
        ready.promise.then(() => run(words, { ...stage.env, STAGE_AGENT: socket })),
        playNode(shared, ready.resolve),
      ])
      expect(output).toContain('--- PASS: TestGoroutinesTakeTurnsWithRisingTokens')
      expect(output).not.toContain('--- SKIP')
      expect(await runOnce(shared, 'run by Go', ONCE, () => undefined)).toBe(false)
    })

    test('locks survive 20,000 goroutines', async () => {
      const { socket } = await stage.startAgent()
      const words = 'go test -count=1 -v -run=TestLoad . -crowd=20000 -busy=30s -derive'.split(' ')
      const output = await run(words, { ...stage.env, STAGE_AGENT: socket })
      expect(output.match(/--- PASS/g)).toHaveLength(3)
    })

    test('a program that imports the path of 0.2.0 runs, also vendored', async () => {
      const folder = join(stage.folder, 'old')
      mkdirSync(folder)
      writeFileSync(join(folder, 'main.go'), EXAMPLE.replace(`"${PATH}"`, '"holdfast"'))
      const script = `go mod init old; go mod edit -require=holdfast@v0.0.0 -replace=holdfast="$0"
        go mod tidy; go build; go mod vendor; test -f vendor/holdfast/LICENSE; go run -mod=vendor .`
      expect(await run(['sh', '-ec', script, MODULE], stage.env, folder)).toMatch(/^billed with/m)
    })

    test('a new module gets the client and runs the example, as the README says', async () => {
      const folder = join(stage.folder, 'shop')
      mkdirSync(folder)
      writeFileSync(join(folder, 'main.go'), EXAMPLE)
      const [, steps = ''] = /```sh\n(go mod init.*?)```/s.exec(README) ?? []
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
