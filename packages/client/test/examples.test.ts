import { beforeEach, describe, expect, test, vi } from 'vitest'
import { Catalogue } from '../examples/catalogue.ts'
import { countUp } from '../examples/count-up.ts'
import { editPage } from '../examples/edit-page.ts'
import { exportReport } from '../examples/few-exports.ts'
import { cleanUpOnce } from '../examples/nightly.ts'
import { scheduleInTurn, submit } from '../examples/scheduler.ts'
import { swap } from '../examples/swap.ts'
import { takeOver } from '../examples/take-over.ts'
import { transfer } from '../examples/transfer.ts'
import { depositInCluster } from '../examples/web-locks.ts'
import { whoWaits } from '../examples/who-waits.ts'
import { cacheLock } from '../examples/whole-call.ts'
import { type Cluster, createCluster } from '../src/cluster/cluster.ts'
import { createEngineNode } from './support/engine-node.ts'
import { createGenerousNode, type GenerousNode } from './support/generous-node.ts'
import { turn } from './support/setting.ts'

let node: GenerousNode
let cluster: Cluster

beforeEach(async () => {
  node = createGenerousNode()
  cluster = await createCluster({ openPort: node.openPort })
})

const kinds = (): readonly string[] => node.calls.map(({ kind }) => kind)

describe('the examples of the manual', () => {
  test('count-up.ts counts', async () => {
    const lock = await cluster.lockspace('n').acquire('invoice', { mode: 'NL', useValue: true })
    expect([await countUp(lock), await countUp(lock), await countUp(lock)]).toEqual([1n, 2n, 3n])
    expect(lock.mode).toBe('NL')
  })

  test('transfer.ts moves under two locks of one owner', async () => {
    const moves: string[] = []
    await transfer(cluster, ['a', 'b'], async () => void moves.push(kinds().join(' ')))
    expect(moves).toEqual(['request request'])
    expect(kinds()).toEqual(['request', 'request', 'unlock', 'unlock'])
    const owners = node.calls.flatMap((call) => (call.kind === 'request' ? [call.owner] : []))
    expect(new Set(owners).size).toBe(1)
  })

  test('edit-page.ts locks a range below the file', async () => {
    await editPage(cluster, 'report', { start: 0, end: 4_095 }, async ({ name, range, held }) => {
      expect([name, range, held]).toEqual(['content', { start: 0n, end: 4_095n }, true])
    })
    const [parent, child] = node.calls
    expect(child).toMatchObject({ parent: parent && 'lock' in parent ? parent.lock : -1 })
  })

  test('whole-call.ts tells what happens, in order', async () => {
    const lines: string[] = []
    const handle = cacheLock(cluster, (line) => lines.push(line))
    await handle.completion
    node.emit({ kind: 'blocking', lock: handle.number, mode: 'EX' })
    await turn()
    expect(lines).toEqual([
      `lock ${handle.number} on \\x00\\xff`,
      'request: granted, PR',
      'somebody wants EX',
      'convert: granted, NL',
    ])
  })

  test('take-over.ts begins where nothing was left behind', async () => {
    const jobs: boolean[] = []
    await takeOver(cluster, async (isContinued) => void jobs.push(isContinued))
    expect(jobs).toEqual([false])
    expect(kinds()).toEqual(['open-space', 'adopt', 'request', 'unlock', 'leave-space'])
  })

  test('who-waits.ts lists those that wait', async () => {
    const lock = { resource: { space: 's', name: 'n' }, node: 'n1', master: 'n1', forMs: 1 }
    const facts = { queue: 'granted', mode: 'EX', forMs: 1 } as const
    const blocker = { node: 'n2', session: '5', lock: 1, ...facts }
    node.reports = [
      { ...lock, session: '1', lock: 1, queue: 'granted', granted: 'EX' },
      { ...lock, session: '2', lock: 7, queue: 'waiting', wanted: 'PR', blockedBy: [blocker] },
    ]
    expect(await whoWaits(cluster, 's', 'n')).toEqual(['n1/2 wants PR on n, behind n2/5 in EX'])
  })

  test('web-locks.ts loses no deposit of two programs', async () => {
    const shared = createEngineNode()
    const programs = [await shared.connect(), await shared.connect()]
    let stored = 0
    const store = {
      read: async () => stored,
      write: async (balance: number) => {
        await turn()
        stored = balance
      },
    }
    await Promise.all([...programs, ...programs].map((one) => depositInCluster(one, store, 5)))
    expect(stored).toBe(20)
  })
})

describe('the recipes', () => {
  let programs: [Cluster, Cluster]

  beforeEach(async () => {
    const shared = createEngineNode()
    programs = [await shared.connect(), await shared.connect()]
  })

  test('swap.ts swaps the same two in both directions', async () => {
    const places = { a: 'box', b: 'crate' }
    const move = async (): Promise<void> => {
      const { a, b } = places
      await turn()
      Object.assign(places, { a: b, b: a })
    }
    const [one, other] = programs
    await Promise.all([
      swap(one, ['a', 'b'], move),
      swap(other, ['b', 'a'], move),
      swap(one, ['b', 'a'], move),
    ])
    expect(places).toEqual({ a: 'crate', b: 'box' })
  })

  test('few-exports.ts writes three at a time', async () => {
    const [inside, seen] = [new Set<object>(), new Set<number>()]
    const write = async (): Promise<void> => {
      const me = {}
      seen.add(inside.add(me).size)
      await turn()
      inside.delete(me)
    }
    const all = [...programs, ...programs, ...programs, ...programs]
    await Promise.all(all.map((program) => exportReport(program, write)))
    expect(Math.max(...seen)).toBeLessThanOrEqual(3)
  })

  test('catalogue.ts loses no entry', async () => {
    let stored: readonly string[] = []
    const fences: (bigint | undefined)[] = []
    const store = {
      read: async () => stored,
      write: async (entries: readonly string[], fence: bigint | undefined) => {
        fences.push(fence)
        await turn()
        stored = entries
      },
    }
    const [one, other] = programs.map((program) => new Catalogue(program, store))
    await Promise.all([one?.add('red box'), other?.add('red crate'), one?.add('blue box')])
    expect(await other?.find('red')).toHaveLength(2)
    expect(fences).toEqual(fences.toSorted())
  })

  test('scheduler.ts sends jobs to the leader, while there is one', async () => {
    const [leader, follower] = programs
    const posts: string[] = []
    const post = async (address: string): Promise<void> => void posts.push(address)
    expect(await submit(follower, post)).toBe(false)
    await scheduleInTurn(leader, 'http://10.0.0.7', async () => void (await submit(follower, post)))
    expect(posts).toEqual(['http://10.0.0.7'])
  })

  test('nightly.ts cleans up on one machine', async () => {
    const cleanUp = vi.fn(async () => undefined)
    const ends = await Promise.all(programs.map((program) => cleanUpOnce(program, cleanUp)))
    expect(ends.toSorted()).toEqual(['another machine cleans up', 'cleaned up'])
    expect(cleanUp).toHaveBeenCalledOnce()
  })
})
