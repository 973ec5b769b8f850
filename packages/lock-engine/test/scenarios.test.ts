import { readdirSync, readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { liveForms } from './scripts/live-form.ts'
import { linesOf, play } from './scripts/play.ts'
import { type Run, runs } from './scripts/runs.ts'
import { playSteps, variantsOf } from './scripts/steps.ts'

function read(path: string, { recursive = false } = {}): readonly (readonly [string, string])[] {
  const folder = new URL(path, import.meta.url)
  const files = readdirSync(folder, { recursive, encoding: 'utf8' }).filter((name) =>
    name.endsWith('.hold'),
  )
  return files.map((name) => [name, readFileSync(new URL(name, folder), 'utf8')])
}

const scenarios = read('../scenarios/')

function check(scenario: string, run: Run): void {
  expect(play(scenario, run)).toBe(linesOf(scenario).join('\n'))
}

describe.each(runs)('$name', (run) => {
  const isPlayed = (scenario: string): boolean =>
    run.pauseMs === undefined || !scenario.includes('#! in virtual time')
  test.each(scenarios.filter(([, scenario]) => isPlayed(scenario)))('%s', (_name, scenario) => {
    check(scenario, run)
  })
})

describe('step by step', () => {
  test.each(read('../scenarios/step-by-step/', { recursive: true }))('%s', (_name, scenario) => {
    for (const lines of variantsOf(scenario)) expect(playSteps(lines)).toBe(lines.join('\n'))
  })

  test('the README counts the live forms that have the written events', () => {
    const forms = liveForms()
    expect(readFileSync(new URL('../scenarios/README.md', import.meta.url), 'utf8')).toContain(
      `In ${forms.filter(({ isAsWritten }) => isAsWritten).length} of ${forms.length} scenarios`,
    )
  })
})

/** Scenarios that go on in another way when there is a new master. */
describe('a new master', () => {
  const remastered = runs.filter(
    ({ anchor, dies, leaves }) => anchor !== undefined && anchor === (dies ?? leaves),
  )

  test.each(remastered)('does not know the order of conversions: $name', (run) => {
    check(
      `session a,b,c
a: request x r PR
  x granted mode=PR
b: request n r NL
  n granted mode=NL
c: request m r NL
  m granted mode=NL
convert n EX
  x blocking mode=EX
convert m PR queue-fair
#! recovery
  m granted mode=PR
  m blocking mode=EX
unlock x
  x unlocked
unlock m
  n granted mode=EX
  m unlocked`,
      run,
    )
  })

  test('does not know whether the last value is lost, when only null locks are left', () => {
    const masterDies = remastered.find(({ dies }) => dies !== undefined)
    check(
      `session a,b,c
a: request x r EX use-value
  x granted mode=EX value=""
convert x NL use-value value=one
  x granted mode=NL value=one
b: request y r NL use-value
  y granted mode=NL value=one
#! recovery
c: request z r PR use-value
  z granted mode=PR value=one valid=no
convert y CR use-value
  y granted mode=CR value=one valid=no`,
      masterDies as Run,
    )
  })
})
