import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { POD_VOLUMES } from '../src/deployment/pod.ts'
import { judgeRestarts, type Restart } from '../src/deployment/ticket-trial.ts'
import { formatVerdict, judgeEvent, type Played, TITLES } from '../src/deployment/verdict.ts'
import { nameAt, PROBES } from '../src/deployment/workload.ts'
import type { Event } from '../src/history/event.ts'
import { use } from './checkers/made-up.ts'

/** Each name is granted every 200 ms, but for the times at which one name misses its turn. */
const turns = (...missed: number[]): Event[] =>
  PROBES.flatMap((name) =>
    [200, 400, 600, 800]
      .filter((at) => name !== 'fresh-3' || !missed.includes(at))
      .flatMap((at) => use({ client: 'a', name: nameAt(name, at), token: at, held: [at, at + 5] })),
  )

function verdictOf(history: Event[], played: Partial<Played> = {}, scenario = {}) {
  const whole = { from: 0, until: 1_000, stoppedAt: new Map(), wokeAt: new Map(), ...played }
  return judgeEvent({ name: 'exit-scale-down', boundMs: 500, ...scenario }, whole, history)
}

const withLoss = [
  ...turns(),
  ...use({ client: 'b', token: 1, held: [0, 100], toldLost: { at: 500, turns: [] } }),
]
const withRival = (token: number, at: number): Event[] => [
  ...turns(),
  ...use({ client: 'b', name: 'steady-0', token, held: [at, at + 5] }),
]
const at450 = new Map([['b', 450]])

describe('the trial deployment', () => {
  test.each([
    [[], 200],
    [[400], 400],
    [[600, 800], 600],
    [[200, 400, 600, 800], 1_000],
  ])('measures one name that misses %j as %d ms', (missed, pauseMs) => {
    expect(verdictOf(turns(...missed))).toMatchObject({ pauseMs })
  })

  test.for([
    ['within the pause', [300, 450], true, 150, 0],
    ['that began before it', [0, 250], true, 50, 1],
    ['after it', [800, 1_000], true, 0, 1],
    ['for which nobody has to wait', [300, 450], false, 0, 1],
  ])('judges two starts %s', ([, [since, at], awaitsStarts, startMs, failures]) => {
    const starts = ['b', 'c'].map((client) => ({ kind: 'loaded', client, since, at }))
    const verdict = verdictOf([...turns(400, 600), ...starts], {}, { awaitsStarts })
    expect(verdict).toMatchObject({ pauseMs: 600, startMs })
    expect(verdict.failures).toHaveLength(failures)
  })

  test('counts from the waking only where the event says so', () => {
    expect(verdictOf(turns(200, 400), { wokeAt: at450 }).pauseMs).toBe(600)
    expect(verdictOf(turns(200, 400), { wokeAt: at450 }, { countsFromWaking: true }).pauseMs).toBe(
      200,
    )
  })

  test('counts the loss of a frozen replica, but not of a stopping one', () => {
    expect(verdictOf(withLoss, { wokeAt: at450 }).failures).toHaveLength(1)
    expect(verdictOf(withLoss, { wokeAt: at450 }, { freezes: true })).toMatchObject({
      lostLocks: 1,
      failures: [],
    })
    expect(verdictOf(withLoss, { stoppedAt: at450 })).toMatchObject({ lostLocks: 0, failures: [] })
  })

  test.each([
    ['one-holder', verdictOf(withRival(201, 202))],
    ['tokens-rise', verdictOf(withRival(1, 300))],
    ['100 ms over', verdictOf(turns(400, 600))],
    ['was not frozen', verdictOf(withLoss)],
    ['repeated', verdictOf(turns(), { repeats: 1 })],
    ['has ended', verdictOf(turns(), { error: 'a replica has ended. '.repeat(9) })],
  ])('reports "%s" in 80 columns', (words, verdict) => {
    expect(verdict.failures).toEqual([expect.stringContaining(words)])
    expect(`${TITLES}\n${formatVerdict(verdict)}`).not.toMatch(/.{81}/)
  })
})

test.each([
  'chart/holdfast/templates/_node.tpl',
  'chart/sidecars/node.yaml',
  'docs/examples/deploy/kubernetes.yaml',
  'docs/examples/deploy/kubernetes-store.yaml',
])('a pod keeps the writable volumes of %s', (file) => {
  const text = readFileSync(new URL(`../../../apps/${file}`, import.meta.url), 'utf8')
  const paths = text.match(/(?<=mountPath: )\S+(?= })/g) ?? []
  expect(new Set(POD_VOLUMES)).toEqual(new Set(['/dev/shm', ...paths]))
})

test('the trial ticket reports a slow restart, a rival and a repeated job', () => {
  const good: Restart = { signal: 'SIGKILL', readyMs: 5_000, reused: 3, rivals: 0, repeats: 0 }
  expect(judgeRestarts([good, good])).toEqual([])
  expect(judgeRestarts([{ ...good, readyMs: 16_000 }])).toHaveLength(1)
  for (const fault of [{ readyMs: 8_000 }, { rivals: 1 }, { repeats: 1 }])
    expect(judgeRestarts([good, { ...good, ...fault }])).toHaveLength(1)
})
