import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { runSteps } from '../src/extended/runner.ts'
import { readSources } from '../src/extended/sources.ts'
import { select } from '../src/extended/step.ts'
import { allSteps } from '../src/extended/suites.ts'
import { root as checkout } from '../src/gates.ts'

function setUp() {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-extended-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  execFileSync('git', ['init', '--quiet'], { cwd: root })
  const put = (file: string, text = '') => writeFileSync(join(root, file), text)
  const read = (file: string) => readFileSync(join(root, file), 'utf8')
  /** Each step reads the file of its name. */
  async function run(commands: Record<string, string>, options = {}) {
    const steps = Object.entries(commands).map(([name, line]) => ({
      name,
      command: `printf ${name} >>ran; ${line}`,
      reads: (path) => path === name,
    }))
    put('ran')
    const said = []
    const usual = { root, stepMs: 600_000, signal: new AbortController().signal }
    const code = await runSteps(steps, { ...usual, write: (text) => said.push(text), ...options })
    return { code, ran: read('ran'), output: said.join('') }
  }
  return { put, read, run }
}

describe.runIf(process.platform === 'linux')('the runner (needs Linux)', () => {
  test('goes on after a failure, and then repeats only that', async () => {
    const { put, run } = setUp()
    const steps = { a: 'true', b: 'echo $((6 * 7)); test -e fixed', c: 'true' }
    const first = await run(steps)
    expect(first).toMatchObject({ code: 1, ran: 'abc' })
    expect(first.output).toMatch(/\[2\/3] b failed.* 42\n.*failed: b\n2 passed, 1 failed/s)
    put('fixed')
    expect(await run(steps)).toMatchObject({ code: 0, ran: 'b' })
    expect(await run(steps)).toMatchObject({ code: 0, ran: '' })
  })

  test('repeats a step whose sources or command have changed, also while it ran', async () => {
    const { put, run } = setUp()
    const steps = { a: 'true', b: 'true', c: 'echo edit >c', d: 'true' }
    put('a', 'old')
    await run(steps)
    put('a', 'new')
    expect((await run({ ...steps, b: ':' })).ran).toBe('abc')
  })

  test('forgets a pass when a forced run fails', async () => {
    const { put, run } = setUp()
    const steps = { a: 'test ! -e broken' }
    await run(steps)
    put('broken')
    expect((await run(steps, { force: true })).code).toBe(1)
    expect((await run(steps)).code).toBe(1)
  })

  test('takes no skipped step for a passed one', async () => {
    const { run } = setUp()
    const steps = {
      a: 'exit 77',
      b: 'echo "  Tests  2 skipped (2)"',
      c: 'echo "  Tests  1 passed | 2 skipped (3)"',
    }
    expect((await run(steps)).output).toMatch(/2 skipped \(3\).*1 passed, 0 failed, 2 skipped/s)
    expect((await run(steps)).ran).toBe('ab')
  })

  test('fails a step that hangs', async () => {
    const { code, output } = await setUp().run({ a: 'sleep 600' }, { stepMs: 50 })
    expect([code, output]).toEqual([1, expect.stringContaining('did not end')])
  })

  test('ends the processes of an interrupted step, and resumes with it', async () => {
    const { read, run } = setUp()
    const steps = {
      a: 'true',
      b: 'test -e pid || { sleep 600 & printf $! >pid; wait; }',
      c: 'true',
    }
    const stop = new AbortController()
    const running = run(steps, { signal: stop.signal })
    await expect.poll(() => read('pid')).toMatch(/\d/)
    stop.abort()
    expect(await running).toMatchObject({ code: 130, ran: 'ab' })
    await expect
      .poll(() => spawnSync('cat', [`/proc/${read('pid')}/cmdline`]).stdout.length)
      .toBe(0)
    expect((await run(steps)).ran).toBe('bc')
  })
})

describe.runIf(process.platform === 'linux')('the steps (needs Linux)', () => {
  const read = (file: string) => readFileSync(join(checkout, file), 'utf8')
  let steps: ReturnType<typeof allSteps>
  beforeAll(() => {
    steps = allSteps()
  })

  test('are selected by whole parts of their names', () => {
    for (const step of steps) expect(select(steps, [step.name])).toEqual([step])
    expect(select(steps, ['swarm/long/', 'swarm/long/1'])).toHaveLength(8)
    expect(() => select(steps, ['swarm', 'swar'])).toThrow('"swar"')
  })

  test('include each trial of the nemesis, and each test file', () => {
    const commands = steps.map(({ command }) => command).join('\n')
    const [, trials] = /const TRIALS = \[(.*?)]/s.exec(read('tooling/nemesis/src/run/args.ts'))
    for (const trial of trials.match(/[\w-]+/g)) expect(commands).toContain(`--trial ${trial}`)
    const files = [...readSources(checkout).keys()].filter((path) => path.endsWith('.test.ts'))
    expect(files.filter((file) => !commands.includes(` ${file}`))).toEqual([])
  })

  test('with real processes are not repeated for a change of the swarm', () => {
    const readers = (path: string) =>
      steps.filter((step) => step.reads(path)).map(({ name }) => name.replace(/\/.*/, ''))
    const swarm = new Set(readers('tooling/swarm/src/main.ts'))
    expect([...swarm].join()).toBe('manual,deployment,consumers,sweep,swarm,plants')
    expect(readers('tooling/nemesis/src/main.ts')).toContain('nemesis')
    expect(readers('packages/membership/src/index.ts')).toHaveLength(steps.length - 1) // All but the models.
  })

  test('all run in the scheduled workflow, and one in CI', () => {
    const [, suites] = /suite: \[(.*)]/.exec(read('.github/workflows/extended.yml'))
    expect(select(steps, suites.split(', '))).toHaveLength(steps.length)
    expect(select(steps, /upgrade\/\S+/.exec(read('.ci/run')))).toHaveLength(1)
  })
})
