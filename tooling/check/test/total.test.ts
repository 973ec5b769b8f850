import { describe, expect, it } from 'vitest'
import { quickGates, slowGates } from '../src/gates.ts'
import { addUp, describeSkips } from '../src/total.ts'

const gates = { ...quickGates, ...slowGates }
const logOf = (files) => ` Test Files  1 passed (${files})\n`
const passedIn = Object.fromEntries(gates['vitest:quick'].tested.map((folder) => [folder, 1]))

function totalOf(task, log, isOk = true, tests = undefined) {
  const run = { task, folder: 'tooling/check', isOk, log }
  return addUp({ [task]: gates[task] }, [run], tests)
}

describe('the total', () => {
  it('counts each test, and each other task once', () => {
    const tests = { passed: 7, failed: 0, skipped: [], passedIn }
    expect(totalOf('vitest:quick', logOf(9999), true, tests)).toEqual({ ...tests, faults: [] })
    expect(totalOf('lint', 'Checked 99999 files')).toMatchObject({ passed: 1, failed: 0 })
  })

  it('counts the tests that failed, and an error outside all tests', () => {
    expect(totalOf('vitest:quick', '', false, { passed: 7, failed: 2 }).failed).toBe(2)
    expect(totalOf('vitest:quick', '', false, { passed: 9, failed: 0 }).failed).toBe(1)
  })

  it.for(Object.keys(gates).filter((task) => gates[task].evidence))(
    'fails when %s says nothing',
    (task) => {
      expect(totalOf(task, '')).toMatchObject({ passed: 0, failed: 1 })
    },
  )

  it('fails when a gate saw too little', () => {
    expect(totalOf('lint', 'Checked 3 files').faults).toEqual([
      expect.stringContaining('3 checked files'),
    ])
    expect(totalOf('vitest:quick', logOf(1), true, { passedIn }).failed).toBe(1)
  })

  it.for([
    ['needs helm', []],
    ['on demand', [expect.stringContaining('passed no test in apps/chart: add')]],
  ])('judges a package that passes no test by its reason: %s', ([reason, faults]) => {
    const skipped = [{ folder: 'apps/chart', reason }]
    const tests = { skipped, passedIn: { ...passedIn, 'apps/chart': 0 } }
    expect(totalOf('vitest:quick', logOf(9999), true, tests).faults).toEqual(faults)
  })

  it('names the packages that lack a task', () => {
    expect(totalOf('build', '').faults[0]).toMatch(/^build did not run in .*packages\/client,/)
  })

  it('fails for each gate that did not run', () => {
    expect(addUp(gates, []).failed).toBe(Object.keys(gates).length)
  })

  it('names a task that the machine cannot run, and does not count it as passed', () => {
    const total = totalOf('faults', 'skipped: no namespaces')
    expect(total).toMatchObject({ passed: 0, failed: 0 })
    expect(describeSkips(total)).toEqual(['1 in check: no namespaces'])
  })
})
