import { describe, expect, test } from 'vitest'
import type { RecoveryMessage, RecoveryView, TableTransfer } from '../src/index.ts'
import {
  createRecovery,
  decodeRecoveryMessage,
  isForRecovery,
  transferRecordsMax,
} from '../src/index.ts'

const member = (id: number, eligible = true) => ({ id, joined: 1, eligible, weight: 1 })

function view(
  epoch: number,
  ids: readonly number[],
  leaving: readonly number[] = [],
): RecoveryView {
  const members = ids.map((id) => member(id, !leaving.includes(id)))
  return { epoch, lastActive: epoch - 1, self: 1, members, notes: [] }
}

function node(transfers: readonly TableTransfer[] = []) {
  const done: string[] = []
  const recovery = createRecovery({
    install: (installed) => void done.push(`install ${installed.epoch}`),
    transfers: () => ({ transfers, isOver: true }),
    resume: () => void done.push('resume'),
    accept: (from, record) => done.push(`accept ${from} ${String(record)}`),
    activate: () => void done.push('activate'),
    open: () => void done.push('open'),
  })
  const sent: string[] = []
  const other: string[] = []
  const collect = () => {
    for (const output of recovery.drain()) {
      if (output.kind === 'send') sent.push(`${output.to} ${output.message.kind}`)
      else other.push(output.kind)
      if (output.kind === 'rejected') expect(output.reason).toBe('not a recovery message')
    }
  }
  return {
    done,
    sent,
    other,
    recovery,
    install(installed: RecoveryView) {
      recovery.handle({ kind: 'view-installed', view: installed }, 0)
      collect()
    },
    activate(epoch: number) {
      recovery.handle({ kind: 'view-activated', epoch }, 0)
      collect()
    },
    receive(from: number, message: RecoveryMessage | unknown) {
      recovery.handle({ kind: 'received', from, message }, 0)
      collect()
    },
  }
}

const transfersDone = (epoch: number): RecoveryMessage => ({ kind: 'transfers-done', epoch })

describe('the script', () => {
  test('tells everybody what it holds, then that this was all, then resumes', () => {
    const one = node([
      { to: 2, record: 'a' },
      { to: 3, record: 'b' },
      { to: 1, record: 'own' },
    ])
    one.install(view(2, [1, 2, 3]))
    expect(one.done).toEqual(['install 2', 'accept 1 own', 'resume'])
    expect(one.sent).toEqual(['2 transfer', '3 transfer', '2 transfers-done', '3 transfers-done'])
  })

  test('cuts many transfers into messages that the receiver takes, in order', () => {
    const many = Array.from({ length: transferRecordsMax * 2 + 1 }, (_, n) => ({
      to: 2,
      record: n,
    }))
    const recovery = createRecovery({
      install: () => undefined,
      transfers: () => ({ transfers: many, isOver: true }),
      resume: () => undefined,
      accept: () => undefined,
      activate: () => undefined,
      open: () => undefined,
    })
    recovery.handle({ kind: 'view-installed', view: view(2, [1, 2]) }, 0)
    const records = recovery.drain().flatMap((output) => {
      if (output.kind !== 'send' || output.message.kind !== 'transfer') return []
      expect(decodeRecoveryMessage(output.message)).toEqual(output.message)
      return output.message.records
    })
    expect(records).toEqual(many.map(({ record }) => record))
  })

  test('tells a long list in portions, one a turn, and that this was all behind the last', () => {
    const portions = [['a', 'b'], ['c'], []]
    const done: string[] = []
    const recovery = createRecovery({
      install: () => undefined,
      transfers() {
        const transfers = (portions.shift() ?? []).map((record) => ({ to: 2, record }))
        return { transfers, isOver: portions.length === 0 }
      },
      resume: () => void done.push('resume'),
      accept: () => undefined,
      activate: () => undefined,
      open: () => void done.push('open'),
    })
    const said = (): readonly string[] =>
      recovery.drain().map((output) => (output.kind === 'send' ? output.message.kind : output.kind))
    recovery.handle({ kind: 'view-installed', view: view(2, [1, 2]) }, 5)
    expect([said(), recovery.deadline()]).toEqual([['transfer'], 5])
    recovery.handle({ kind: 'view-activated', epoch: 2 }, 6)
    recovery.handle({ kind: 'received', from: 2, message: transfersDone(2) }, 6)
    expect(done).toEqual(['resume'])
    recovery.handle({ kind: 'tick' }, 7)
    expect([said(), recovery.deadline()]).toEqual([['transfer'], 7])
    recovery.handle({ kind: 'tick' }, 8)
    expect([said(), recovery.deadline()]).toEqual([['transfers-done', 'recovered'], undefined])
    expect(done).toEqual(['resume', 'open'])
  })

  test('a node that is alone opens as soon as its view is active', () => {
    const one = node()
    one.install(view(1, [1]))
    one.activate(1)
    expect(one.done).toEqual(['install 1', 'resume', 'activate', 'open'])
    expect(one.other).toEqual(['recovered'])
  })
})

describe('the invariants', () => {
  test('R1: opens only when every member has told what it holds', () => {
    const one = node()
    one.install(view(2, [1, 2, 3]))
    one.activate(2)
    one.receive(2, transfersDone(2))
    expect(one.done).not.toContain('open')
    expect(one.recovery.describe()).toBe('waits for the locks of node 3')
    one.receive(3, transfersDone(2))
    expect(one.done).toContain('open')
    expect(one.recovery.describe()).toBeUndefined()
  })

  test('R2: opens and frees nothing before the view is active', () => {
    const one = node()
    one.install(view(2, [1, 2]))
    one.receive(2, transfersDone(2))
    expect(one.done).toEqual(['install 2', 'resume'])
    one.activate(1)
    expect(one.done).toEqual(['install 2', 'resume'])
    one.activate(2)
    expect(one.done).toEqual(['install 2', 'resume', 'activate', 'open'])
  })

  test('R3: a newer view supersedes: what was told for the older one counts for nothing', () => {
    const one = node()
    one.install(view(2, [1, 2]))
    one.install(view(3, [1, 2]))
    one.receive(2, transfersDone(2))
    one.activate(3)
    expect(one.done).not.toContain('open')
    one.receive(2, transfersDone(3))
    expect(one.done).toContain('open')
  })

  test('R4: says `transfers-done` once to every other member in each view it installs', () => {
    const one = node()
    one.install(view(2, [1, 2, 3]))
    one.install(view(3, [1, 3]))
    expect(one.sent).toEqual(['2 transfers-done', '3 transfers-done', '3 transfers-done'])
  })

  test('R5: hands transfers of an older view to the tables, which know whether they still count', () => {
    const one = node()
    one.install(view(2, [1, 2]))
    one.install(view(3, [1, 2]))
    one.receive(2, { kind: 'transfer', epoch: 2, records: ['late'] })
    expect(one.done).toContain('accept 2 late')
  })

  test('hearing a thing twice changes nothing', () => {
    const one = node()
    one.install(view(2, [1, 2]))
    one.activate(2)
    one.receive(2, transfersDone(2))
    one.receive(2, transfersDone(2))
    one.activate(2)
    expect(one.done.filter((step) => step === 'open')).toHaveLength(1)
    expect(one.done.filter((step) => step === 'activate')).toHaveLength(1)
  })
})

describe('a node that hands over', () => {
  test('may go when everybody who stays has opened, and not before', () => {
    const one = node()
    one.install(view(4, [1, 2, 3], [1]))
    one.activate(4)
    one.receive(2, transfersDone(4))
    one.receive(3, transfersDone(4))
    one.receive(2, { kind: 'opened', epoch: 4 })
    expect(one.other).toEqual(['recovered'])
    one.receive(3, { kind: 'opened', epoch: 4 })
    expect(one.other).toEqual(['recovered', 'handed-over'])
  })

  test('is told by those who stay', () => {
    const one = node()
    one.install(view(4, [1, 2], [2]))
    one.receive(2, transfersDone(4))
    one.activate(4)
    expect(one.sent).toEqual(['2 transfers-done', '2 opened'])
  })

  test('tells nobody that it goes when it is not in the view, and itself nothing', () => {
    const one = node()
    one.install({ ...view(4, [2, 3], [2]), self: 1 })
    one.receive(2, transfersDone(4))
    one.receive(3, transfersDone(4))
    one.activate(4)
    one.receive(3, { kind: 'opened', epoch: 4 })
    expect(one.sent).toEqual(['2 transfers-done', '3 transfers-done', '2 opened'])
    expect(one.other).toEqual(['recovered'])
    const leaving = node()
    leaving.install(view(4, [1, 2], [1]))
    leaving.receive(2, transfersDone(4))
    leaving.activate(4)
    expect(leaving.sent).toEqual(['2 transfers-done'])
  })

  test('does not go before it has heard everybody itself', () => {
    const one = node()
    one.install(view(4, [1, 2], [1]))
    one.receive(2, { kind: 'opened', epoch: 4 })
    expect(one.other).toEqual([])
    one.activate(4)
    one.receive(2, transfersDone(4))
    expect(one.other).toEqual(['recovered', 'handed-over'])
  })
})

describe('what a node waits for', () => {
  test('is said in words, until all is open', () => {
    const one = node()
    expect(one.recovery.describe()).toBeUndefined()
    one.install(view(2, [1, 2, 3]))
    expect(one.recovery.describe()).toBe(
      'waits for view 2 to become active and the locks of node 2, node 3',
    )
    one.receive(2, transfersDone(2))
    one.receive(3, transfersDone(2))
    expect(one.recovery.describe()).toBe('waits for view 2 to become active')
    one.activate(2)
    expect(one.recovery.describe()).toBeUndefined()
  })

  test('is nothing before the first view, whatever comes', () => {
    const one = node()
    one.activate(1)
    one.receive(2, transfersDone(1))
    one.recovery.handle({ kind: 'tick' }, 1)
    expect([one.done, one.sent, one.other]).toEqual([[], [], []])
    expect(one.recovery.deadline()).toBeUndefined()
  })
})

describe('a message on the shared link', () => {
  test('is for recovery by its kind alone', () => {
    for (const kind of ['transfer', 'transfers-done', 'opened'])
      expect(isForRecovery({ kind })).toBe(true)
    for (const other of [undefined, null, 7, {}, { kind: 'grant' }]) {
      expect(isForRecovery(other)).toBe(false)
    }
  })
})

describe('hostile messages', () => {
  const hostile: readonly unknown[] = [
    undefined,
    null,
    7,
    'transfers-done',
    [],
    {},
    { kind: 'transfers-done' },
    { kind: 'transfers-done', epoch: -1 },
    { kind: 'transfer', epoch: 2, records: [] },
    { kind: 'transfer', epoch: 2, records: 'all' },
    { kind: 'transfer', epoch: 2, records: Array.from({ length: transferRecordsMax + 1 }) },
  ]

  test('are reported and change nothing', () => {
    const one = node()
    one.install(view(2, [1, 2]))
    one.activate(2)
    const before = [...one.done]
    for (const message of hostile) one.receive(2, message)
    expect(one.done).toEqual(before)
    expect(one.other).toEqual(hostile.map(() => 'rejected'))
  })
})

test('long steps take a tick for each portion, keep their order, and let no other input in (R6)', () => {
  const done: string[] = []
  function* step(name: string): Generator<void, void, number> {
    const now = yield
    done.push(`${name} at ${now}`)
  }
  const portions = ['lock', 'entry']
  const recovery = createRecovery({
    install: () => step('install'),
    transfers() {
      const record = portions.shift()
      return {
        transfers: [{ to: 1, record }],
        hasMoreLocks: record === 'lock',
        isOver: record !== 'lock',
      }
    },
    resume: () => step('resume'),
    accept: (_, record) => done.push(String(record)),
    activate: () => step('activate'),
    open: () => step('open'),
  })
  const activated = { kind: 'view-activated', epoch: 1 } as const
  let now = 0
  for (const input of [{ kind: 'view-installed', view: view(1, [1]) } as const, activated]) {
    recovery.handle(input, now)
    while (recovery.isBusy() && now < 10) {
      expect([recovery.deadline(), recovery.drain()]).toEqual([now, []])
      expect(() => recovery.handle(activated, now)).toThrow('only ticks')
      now += 1
      recovery.handle({ kind: 'tick' }, now)
    }
  }
  expect(done).toEqual([
    'install at 1',
    'lock',
    'entry',
    'resume at 3',
    'activate at 4',
    'open at 5',
  ])
  expect(recovery.drain()).toEqual([{ kind: 'recovered', epoch: 1 }])
})

test('a tick after the last portion sends no second `transfers-done` (R4)', () => {
  const one = node()
  one.install(view(2, [1, 2]))
  one.recovery.handle({ kind: 'tick' }, 1)
  expect(one.recovery.drain()).toEqual([])
})
