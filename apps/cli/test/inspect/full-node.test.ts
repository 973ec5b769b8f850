/** An administrator gets into a node that refuses programs, and finds and ends the one that has filled it. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { connect } from '@holdfast/client'
import { createNode } from '@holdfast/node'
import { expect, onTestFinished, test } from 'vitest'
import { describeLargest } from '../../src/commands/inspect/status.ts'
import { folderOfTest } from '../support/folder.ts'
import { holdfast } from '../support/in-process.ts'

const [ROOT, OPS, READER] = ['root', 'ops', 'reader'].map((name) => `the-secret-token-of-${name}`)

async function fullNode(token: string, limits: object, ops?: object) {
  const accessFile = join(await folderOfTest(), 'access.json')
  const users = [
    { name: 'ops', tokens: [OPS], admin: true, ...ops },
    { name: 'reader', tokens: [READER], read: ['*'] },
  ]
  await writeFile(accessFile, JSON.stringify({ users }), { mode: 0o600 })
  const options = { name: 'n1', listen: { port: 0 }, clientToken: ROOT, limits }
  const node = await createNode({ ...options, ...(ops && { accessFile }) })
  onTestFinished(() => node.close())
  Object.assign(process.env, { HOLDFAST_ADDRESS: node.address, HOLDFAST_CLIENT_TOKEN: token })
  const as = async (name: string) => {
    const cluster = await connect(node.address, { token, name, patienceMs: 0 })
    onTestFinished(() => cluster.close())
    return cluster.lockspace('s')
  }
  const [leaker, waiter] = [await as('leaker'), await as('waiter')]
  const locks = await Promise.all(Array.from({ length: 150 }, (_, at) => leaker.acquire(`${at}`)))
  const waiting = waiter.acquire('0')
  waiting.catch(() => undefined)
  await expect(as('late')).rejects.toThrow(/sessions/)
  return { locks, waiting }
}

test.each([
  ['sessionsMax', ROOT, { sessionsMax: 2 }, undefined],
  ['channelsMax', ROOT, { channelsMax: 2 }, undefined],
  ['sessionsMax, with an access file', OPS, { sessionsMax: 2 }, {}],
  ['the quota of its user', OPS, {}, { quota: { sessions: 2 } }],
])('the commands work beyond %s', async (_, token, limits, ops) => {
  const { locks, waiting } = await fullNode(token, limits, ops)
  for (const words of [['status'], ['locks'], ['why', '--space', 's', '0']])
    expect((await holdfast(...words)).stdout).toContain('leaker')
  const [, first = ''] = (await holdfast('sessions')).stdout.split('\n')
  expect(first).toContain('leaker')
  expect((await holdfast('end-session', first.slice(0, 8), '--yes')).code).toBe(0)
  expect([locks[0].held, (await waiting).held]).toEqual([false, true])
})

test('a user who is no administrator gets no such room', async () => {
  await fullNode(OPS, { sessionsMax: 2 }, {})
  process.env.HOLDFAST_CLIENT_TOKEN = READER
  expect((await holdfast('status')).stderr).toContain('serves 2 sessions already')
})

test('status adds up the sessions of each program', () => {
  const of = (name: string, pid: number, helds: readonly number[]) =>
    helds.map((held, at) => {
      const program = { name, host: 'h1', pid }
      return { node: 'n1', session: `${pid}${at}`, program, held, waiting: 0 }
    })
  const modest = of('modest', 1, [100])
  expect(describeLargest(modest)).toEqual([])
  const leakers = [...of('locker', 2, [60, 70]), ...of('dialer', 3, Array(11).fill(0))]
  expect(describeLargest([...modest, ...leakers])).toEqual([
    'Most locks: locker on h1 (pid 2) holds 130 and waits for 0; session n1/21.',
    'Most sessions: dialer on h1 (pid 3) has 11.',
  ])
})
