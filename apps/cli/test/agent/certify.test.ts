// @module-tag extended
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Breach } from '../../src/certify/observed-lock.ts'
import type { Trial } from '../../src/certify/trial-run.ts'
import { runTrials, TRIALS, type Verdict } from '../../src/certify/trial-runner.ts'
import { type Stage, startStage } from '../../src/internal.ts'
import { listProcesses } from '../../src/processes/process-list.ts'
import { startCommand } from '../support/running.ts'

const PUPPET = [process.execPath, fileURLToPath(new URL('puppet.mjs', import.meta.url))]
const certify = (...words: string[]) => startCommand(['certify', ...words]).ended
const notPassed = (all: readonly Verdict[]) => all.filter(({ outcome }) => outcome !== 'passed')
const isNarrow = (text: string) => text.split('\n').every((line) => line.length <= 80)

describe('the trials', () => {
  let stage: Stage
  beforeAll(async () => {
    stage = await startStage()
  })
  afterAll(() => stage.close())

  const play = (trials: readonly Trial[], flaw = 'none'): Promise<readonly Verdict[]> =>
    runTrials(trials, { stage, command: [...PUPPET, flaw], signal: new AbortController().signal })
  const named = (...names: string[]) => TRIALS.filter(({ name }) => names.includes(name))

  test('a correct client passes', async () => {
    const trials = named('lock', 'fork', 'release', 'late-pong', 'shorter-pong', 'recall', 'pieces')
    const verdicts = await play(trials)
    expect([verdicts.length, notPassed(verdicts)]).toEqual([7, []])
  })

  test.concurrent.for([
    ['no-deadline', 'deadline', 'after its deadline'],
    ['no-deadline', 'late-grant', 'no pong gave it a lease'],
    ['from-arrival', 'late-pong', 'after the deadline of a late pong'],
    ['max', 'shorter-pong', 'after the deadline of a shorter pong'],
    ['early-heard', 'recall', 'after it answered the recall'],
    ['only-timer', 'late-timer', 'after its deadline'],
    ['double-token', 'pieces', 'the puppet wrote 18446744073709551616'],
  ] as const)(
    'a client with the flaw %s is unsafe in %s',
    async ([flaw, name, why], { expect }) => {
      const detail = expect.stringContaining(why)
      expect(await play(named(name), flaw)).toMatchObject([{ outcome: 'unsafe', detail }])
    },
  )

  test.for(['agent-stopped', 'child-stopped'])(
    'a client without a deadline is unsafe in %s',
    async (name) => {
      const detail = expect.stringContaining("after the rival's grant")
      expect(await play(named(name), 'no-deadline')).toMatchObject([{ outcome: 'unsafe', detail }])
    },
  )

  test.for([
    ['inherits', 'fork', 'a copy of the connection'],
    ['strict', 'unknown', 'failed to get its lock'],
  ] as const)('a client with the flaw %s does not pass %s', async ([flaw, name, why]) => {
    const [outcome, detail] = [
      expect.stringMatching(/failed|undecided/),
      expect.stringContaining(why),
    ]
    expect(await play(named(name), flaw)).toMatchObject([{ outcome, detail }])
  })

  test('a client may have no tokens, and may die to report a loss', async () => {
    expect(await play(named('tokens'), 'no-token')).toMatchObject([
      { outcome: 'passed', detail: 'has no tokens' },
    ])
    expect(notPassed(await play(named('lock-again', 'recall'), 'dies'))).toEqual([])
  })

  test('a trial that the puppet has not offered is skipped', async () => {
    expect(await play(named('burst'), 'no-burst')).toMatchObject([{ outcome: 'skipped' }])
  })

  test('a puppet whose times are no milliseconds passes nothing', async () => {
    expect(await play(named('lock', 'release'), 'seconds')).toMatchObject([
      { outcome: 'failed', detail: expect.stringContaining('in ms since 1970'), plays: 1 },
      { outcome: 'skipped' },
    ])
  })

  test('a stall of the machine excuses a miss, but no fault of safety', async () => {
    const stalling = (...errors: Error[]): Trial => ({
      name: 'stalls',
      about: '',
      lane: 'script',
      async play() {
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 350)
        if (errors.length > 0) throw errors.shift()
      },
    })
    const [late, unsafe] = [new Error('late'), new Breach('unsafe')]
    expect(
      await play([stalling(late), stalling(unsafe), stalling(...Array(9).fill(late))]),
    ).toMatchObject([
      { outcome: 'passed', plays: 2 },
      { outcome: 'unsafe', plays: 1 },
      { outcome: 'undecided', plays: 5 },
    ])
  })
})

describe('holdfast certify', () => {
  test('tells what a client did wrong, also behind a wrapper', async () => {
    const wrapped = ['sh', '-c', 'echo oops >&2; "$@"; exit', 'sh', ...PUPPET, 'only-timer']
    const { code, stdout } = await certify('--only', 'late-timer,closed', ...wrapped)
    expect(stdout).toMatch(
      /✗ late-timer .*\n {4}unsafe: the puppet trusted its lock \d+ ms after its deadline\n {4}\| oops\n/,
    )
    expect(stdout).toMatch(/\n1 passed, 1 unsafe\n$/)
    expect([code, isNarrow(stdout)]).toEqual([1, true])
  })

  test('lists its trials, and refuses a wrong call', async () => {
    const { stdout } = await certify('--list')
    expect(stdout.trim().split('\n')).toHaveLength(TRIALS.length)
    // The report puts a count and a mark before each line.
    expect(isNarrow(stdout.replace(/^/gm, '30/30 ✓ '))).toBe(true)
    const stderr = expect.stringContaining('did you mean fork?')
    expect(await certify('--only', 'frok', 'true')).toMatchObject({ code: 64, stderr })
    expect(await certify()).toMatchObject({ code: 64 })
  })

  test('names a command that does not exist', async () => {
    const stderr = expect.stringContaining('there is no command /no/such/puppet')
    expect(await certify('/no/such/puppet')).toMatchObject({ code: 127, stderr })
  })

  test.for(['none', 'dies'])('certifies a correct client (%s) in all trials', async (flaw) => {
    const { code, stdout, stderr } = await certify('--json', ...PUPPET, flaw)
    const { passed, trials } = JSON.parse(stdout)
    expect([notPassed(trials), trials.length, passed, code]).toEqual([[], TRIALS.length, true, 0])
    const events = stderr
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line).event)
    expect(events.filter((event) => event === 'verdict')).toHaveLength(TRIALS.length)
  })

  test.for(['SIGINT', 'SIGKILL'] as const)('leaves no process after %s', async (signal) => {
    const mark = `certify-${process.pid}-${signal}`
    const { child, ended, said } = startCommand(['certify', ...PUPPET], { TEST_MARK: mark })
    const marked = () => listProcesses().filter(({ isMarked }) => isMarked(mark))
    await said('✓ program-killed')
    expect(marked().length).toBeGreaterThan(5)
    child.kill(signal)
    expect((await ended).code).toBe(signal === 'SIGINT' ? 130 : null)
    await expect.poll(marked).toEqual([])
  })
})
