import { describe, expect, it } from 'vitest'
import { quickGates, slowGates } from '../src/gates.ts'
import { addUp, describeSkips } from '../src/total.ts'

const gates = { ...quickGates, ...slowGates }
const logOf = (files, tests) =>
  `${`a: ${tests} tests ok\n`.repeat(99)} Test Files  1 passed (${files})\n`

function totalOf(task, log, isOk = true, tests = undefined) {
  const run = { task, folder: 'tooling/check', isOk, log }
  return addUp({ [task]: { ...gates[task], runs: 1 } }, [run], tests)
}

describe('the total', () => {
  it('counts each test, and each other task once', () => {
    const tests = { passed: 7, failed: 0, skipped: [] }
    expect(totalOf('vitest:quick', logOf(9999, 1), true, tests)).toEqual({ ...tests, faults: [] })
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
    expect(totalOf('lint', 'Checked 3 files').faults).toEqual([expect.stringContaining('saw 3')])
    expect(totalOf('vitest:quick', logOf(1, 1)).failed).toBe(1)
  })

  it('fails when packages pass no quick test', () => {
    expect(totalOf('vitest:quick', logOf(9999, 0)).failed).toBe(1)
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
