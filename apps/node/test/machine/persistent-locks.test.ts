/** A reservation backs each persistent lock, so its orphan outlasts any node. */
import { expect, onTestFinished, test, vi } from 'vitest'
import { Quota } from '../../src/machine/reservations/quota.ts'
import { MachineCluster, named } from './cluster.ts'

type Call = Parameters<MachineCluster['call']>[2]

const TERMS = { noQueue: false, queueFair: false, useValue: false } as const
const ADOPT = { kind: 'adopt', lock: 1, ...named('job'), useValue: true, notify: false } as const
const RANGE = { start: 5n, end: 9n }

/** A program on one node, whose calls run until they have an answer. */
function program(cluster: MachineCluster, node: string, name = 'migration') {
  const session = cluster.session(node)
  cluster.call(node, session, { kind: 'introduce', name })
  const ask = (call: Call) => {
    const number = cluster.call(node, session, call)
    cluster.runUntil(() => cluster.answer(node, session, number) !== undefined)
    return cluster.answer(node, session, number)
  }
  const take = (terms = {}) =>
    ask({ ...ADOPT, kind: 'request', mode: 'EX', noQueue: true, useValue: false, ...terms })
  return { session, ask, take, close: () => cluster.call(node, session, { kind: 'close' }) }
}

function held(terms = {}, name?: string) {
  const cluster = new MachineCluster().ready()
  const holder = program(cluster, 'n2', name)
  expect(holder.take({ persistent: true, ...terms })).toMatchObject({ outcome: 'granted' })
  return { cluster, holder }
}

function kill(cluster: MachineCluster, node = 'n2'): void {
  cluster.crash(node)
  cluster.run(15_000)
}

function listed(cluster: MachineCluster, node = 'n1') {
  return program(cluster, node).ask({ kind: 'query', what: 'locks', scope: 'cluster' }).locks
}

test.each([
  ['EX', {}],
  ['PR', { range: RANGE, owner: 'tx', label: 'why' }],
])('a lock in %s is listed once, before and after the death of its node', (mode, more) => {
  const { cluster } = held({ mode, ...more })
  expect(listed(cluster)).toMatchObject([{ granted: mode, program: { name: 'migration' } }])
  kill(cluster)
  expect(listed(cluster)).toMatchObject([{ granted: mode, orphan: true, ...more }])
  const heir = program(cluster, 'n3')
  expect(heir.take()).toMatchObject({ outcome: 'denied' })
  expect(heir.ask({ ...ADOPT, mode: 'CW' })).toMatchObject({ outcome: 'denied' })
  expect(heir.ask({ ...ADOPT, mode, owner: 'other' })).toMatchObject({ outcome: 'not-found' })
  const adopted = heir.ask({ ...ADOPT, mode })
  expect(adopted).toMatchObject({ outcome: 'granted', value: { valid: false } })
  expect(adopted.range).toEqual(more.range)
  kill(cluster, 'n3')
  cluster.start('n2', { record: cluster.records.get('n2') })
  cluster.run(15_000)
  expect(listed(cluster)).toEqual([])
})

const convert = (mode, more = {}): Call => ({ kind: 'convert', lock: 1, mode, ...TERMS, ...more })

test.each<[string, object, Call, object[]]>([
  ['an up-conversion', { mode: 'PR' }, convert('EX'), [{ granted: 'EX' }]],
  ['a down-conversion', {}, convert('CR'), [{ granted: 'CR' }]],
  ['a new range', {}, convert('EX', { range: RANGE }), [{ range: RANGE }]],
  ['`persistent: true`', { persistent: false }, convert('PW', { persistent: true }), [{}]],
  ['`persistent: false`', {}, convert('EX', { persistent: false }), []],
  ['an unlock', {}, { kind: 'unlock', lock: 1 }, []],
  ['`orphan: true`', { persistent: false }, { kind: 'unlock', lock: 1, orphan: true }, [{}]],
  ['a discard', {}, { kind: 'leave-space', space: 'test', force: 'discard' }, []],
])('the orphan follows %s, if the node dies right after it', (what, terms, call, wanted) => {
  const { cluster, holder } = held(terms)
  if (call.kind === 'leave-space') holder.ask({ kind: 'open-space', space: 'test' })
  expect(holder.ask(call)).not.toMatchObject({ outcome: 'refused' })
  if (what === 'a discard') cluster.run(50)
  kill(cluster)
  expect(listed(cluster)).toMatchObject(wanted)
})

test.each([true, false])('an adopter with persistent: %s replaces an orphan', (persistent) => {
  const { cluster, holder } = held()
  holder.close()
  cluster.run(100)
  expect(listed(cluster)).toMatchObject([{ orphan: true, program: { name: 'migration' } }])
  const adopted = program(cluster, 'n3').ask({ ...ADOPT, mode: 'EX', persistent })
  expect(adopted).toMatchObject({ outcome: 'granted', value: { valid: true } })
  kill(cluster, 'n3')
  expect(listed(cluster)).toHaveLength(Number(persistent))
})

test.each([[['n1']], [['n1', 'n2', 'n3']]])('a lock survives the crash of all of %j', (names) => {
  const cluster = new MachineCluster(names).ready()
  const holder = program(cluster, 'n1')
  holder.take({ persistent: true, mode: 'PW', useValue: true })
  holder.ask(convert('PW', { useValue: true, value: Uint8Array.of(7) }))
  for (const name of names) cluster.crash(name)
  cluster.run(10)
  for (const name of names) cluster.start(name, { record: cluster.records.get(name) })
  cluster.run(30_000)
  expect(listed(cluster)).toMatchObject([{ granted: 'PW', orphan: true }])
  const adopted = program(cluster, 'n1').ask({ ...ADOPT, mode: 'PW' })
  expect(adopted).toMatchObject({ outcome: 'granted', value: { valid: false } })
})

test('of two readers, the purge takes only the dead one', () => {
  const { cluster } = held({ mode: 'PR' })
  const reader = program(cluster, 'n3')
  reader.take({ mode: 'PR', persistent: true })
  cluster.crash('n2')
  for (let second = 0; second < 15; second += 1) {
    cluster.ping('n3', reader.session)
    cluster.run(1_000)
  }
  expect(program(cluster, 'n1').ask({ kind: 'purge' })).toMatchObject({ count: 1 })
  cluster.start('n2', { record: cluster.records.get('n2') })
  cluster.run(5_000)
  kill(cluster, 'n3')
  expect(listed(cluster)).toMatchObject([{ granted: 'PR', orphan: true }])
})

test('a purge answers when the reservation of an orphan has ended, and counts it once', () => {
  const { cluster, holder } = held()
  holder.close()
  cluster.run(100)
  cluster.diskMs = 200
  const since = cluster.now
  expect(program(cluster, 'n1').ask({ kind: 'purge' })).toMatchObject({ count: 1 })
  expect(cluster.now - since).toBeGreaterThanOrEqual(200)
  kill(cluster)
  expect(listed(cluster)).toEqual([])
})

test('a grant waits for the commit, and a plain lock does not', () => {
  const cluster = new MachineCluster().ready()
  cluster.diskMs = 300
  const { take } = program(cluster, 'n2')
  const timeOf = (terms: object): number => {
    const since = cluster.now
    take(terms)
    return cluster.now - since
  }
  expect(timeOf({ persistent: true })).toBeGreaterThanOrEqual(300)
  expect(timeOf({ lock: 2, ...named('plain') })).toBeLessThan(50)
})

test('a request that is cancelled during its commit leaves nothing', () => {
  const cluster = new MachineCluster().ready()
  cluster.diskMs = 300
  const holder = program(cluster, 'n2')
  const request = cluster.request('n2', holder.session, 1, { persistent: true })
  cluster.run(50)
  const cancel = cluster.call('n2', holder.session, { kind: 'cancel', lock: 1 })
  cluster.run(20)
  expect(program(cluster, 'n1').take()).toMatchObject({ outcome: 'granted' })
  cluster.run(2_000)
  for (const call of [request, cancel])
    expect(cluster.completion('n2', holder.session, call)?.outcome).toBe('cancelled')
  kill(cluster)
  expect(listed(cluster)).toEqual([])
})

test('the orphan of a program on libdlm ends with its node', () => {
  const { cluster, holder } = held({}, 'lvmlockd (libdlm)')
  holder.close()
  cluster.run(100)
  expect(listed(cluster)).toMatchObject([{ orphan: true }])
  kill(cluster)
  expect(listed(cluster)).toEqual([])
})

test.each([
  ['stay with a persistent one', false, ['job', 'row']],
  ['are plain again after its unlock', true, []],
])('the locks above %s', (_, unlocks, wanted) => {
  const { cluster, holder } = held({ persistent: false, mode: 'CW' })
  holder.take({ lock: 2, parent: 1, ...named('row'), persistent: true })
  holder.take({ lock: 3, parent: 1, ...named('plain') })
  if (unlocks) holder.ask({ kind: 'unlock', lock: 2 })
  kill(cluster)
  expect(listed(cluster).map(({ resource }) => resource.name)).toEqual(wanted)
  const heir = program(cluster, 'n3')
  heir.take({ mode: 'CW' })
  const row = { lock: 2, parent: 1, ...named('row') }
  expect(heir.take(row).outcome).toBe(unlocks ? 'granted' : 'denied')
  if (!unlocks) expect(heir.ask({ ...ADOPT, ...row, lock: 3, mode: 'EX' }).outcome).toBe('granted')
})

/** No further reservation fits. There is a persistent lock, an orphan and a plain lock. */
function full() {
  const { cluster, holder } = held({ mode: 'PR' })
  holder.take({ lock: 2, ...named('left') })
  holder.ask({ kind: 'unlock', lock: 2, orphan: true })
  holder.take({ lock: 3, ...named('plain') })
  const spy = vi.spyOn(Quota.prototype, 'refusal').mockReturnValue('no room')
  onTestFinished(() => spy.mockRestore())
  return { cluster, holder }
}

test.each<[string, Call]>([
  ['a request', { ...ADOPT, kind: 'request', ...TERMS, lock: 4, mode: 'PR', persistent: true }],
  [
    'a child',
    { ...ADOPT, kind: 'request', ...TERMS, lock: 4, parent: 3, mode: 'EX', persistent: true },
  ],
  ['an adoption', { ...ADOPT, ...named('left'), lock: 4, mode: 'EX', persistent: true }],
  ['a conversion', convert('NL')],
  ['a new orphan', { kind: 'unlock', lock: 3, orphan: true }],
])('without room %s is refused, and nothing has changed', (_, call) => {
  const { cluster, holder } = full()
  const state = () =>
    listed(cluster).map(({ resource, granted, orphan }) => `${resource.name} ${granted} ${orphan}`)
  const before = state().sort()
  expect(holder.ask(call)).toMatchObject({ outcome: 'refused', code: 'quota' })
  cluster.run(100)
  expect(state().sort()).toEqual(before)
  kill(cluster)
  expect(state().sort()).toEqual(['job PR true', 'left EX true'])
})
