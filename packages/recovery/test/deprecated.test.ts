import { expect, test } from 'vitest'
import { createRecovery } from '../src/index.ts'

test('tables that read `settled`, return anything and give one list are recovered', () => {
  const calls = []
  const recovery = createRecovery({
    install: ({ settled, lastActive }) => calls.push(settled, lastActive),
    transfers: () => [{ to: 1, record: 'record' }],
    resume: () => null,
    accept: (_, record) => calls.push(record),
    activate: () => calls.push('activate'),
    open: () => calls.push('open'),
  })
  const members = [{ id: 1, joined: 1, eligible: true, weight: 1 }]
  const view = { epoch: 5, settled: 4, self: 1, members, notes: [] }
  recovery.handle({ kind: 'view-installed', view }, 0)
  recovery.handle({ kind: 'view-activated', epoch: 5 }, 0)
  expect(calls).toEqual([4, 4, 'record', 'activate', 'open'])
  expect(recovery.drain()).toEqual([{ kind: 'recovered', epoch: 5 }])
})
