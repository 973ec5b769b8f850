import { describe, expect, it } from 'vitest'
import { gates } from '../src/gates.ts'
import { addUp } from '../src/total.ts'

function totalOf(task, log, isOk = true) {
  const run = { task, folder: 'tooling/check', isOk, log }
  return addUp({ [task]: { ...gates[task], runs: 1 } }, [run])
}

describe('the total', () => {
  it('counts each test, and each other task once', () => {
    const log = ' Test Files  1 passed (1)\n      Tests  7 passed | 2 skipped (9)\n'
    expect(totalOf('test', log)).toEqual({ passed: 7, failed: 0, skipped: 2, faults: [] })
    expect(totalOf('lint', 'Checked 99999 files')).toMatchObject({ passed: 1, failed: 0 })
  })

  it('counts the tests that failed, and an error outside all tests', () => {
    expect(totalOf('test', '  Tests  2 failed | 7 passed (9)', false)).toMatchObject({
      passed: 7,
      failed: 2,
    })
    expect(totalOf('test', '  Tests  9 passed (9)', false)).toMatchObject({ passed: 9, failed: 1 })
  })

  it.for(Object.keys(gates).filter((task) => gates[task].evidence))(
    'fails when %s says nothing',
    (task) => {
      expect(totalOf(task, '')).toMatchObject({ passed: 0, failed: 1 })
    },
  )

  it('fails when a gate saw too little', () => {
    expect(totalOf('lint', 'Checked 3 files').faults).toEqual([expect.stringContaining('saw 3')])
    expect(totalOf('test', ' Test Files  1 skipped (1)\n  Tests  2 skipped (2)').failed).toBe(1)
  })

  it('lets a package in another language skip all its tests', () => {
    const log = ' Test Files  9 skipped (9)\n  Tests  2 skipped (2)'
    const run = { task: 'test', folder: 'packages/client-python', isOk: true, log }
    expect(addUp({ test: { ...gates.test, runs: 1 } }, [run])).toMatchObject({
      failed: 0,
      skipped: 2,
    })
  })

  it('fails for each gate that did not run', () => {
    expect(addUp(gates, []).failed).toBe(Object.keys(gates).length)
  })

  it('does not count a task as passed that the machine cannot run', () => {
    expect(totalOf('faults', 'skipped: no namespaces')).toMatchObject({
      passed: 0,
      failed: 0,
      skipped: 1,
    })
  })
})
