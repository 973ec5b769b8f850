/** A program of the release that writes fixtures. It leaves all that can outlast it, and prints the list. */
import assert from 'node:assert/strict'
import { setClock } from './clock.ts'
import { jobsAt } from './jobs.ts'
import { textOf } from './left.ts'

const [checkout, address, order] = process.argv.slice(2)
const { connect, counter, handOver, redeem } = await import(
  `${checkout}/packages/client/src/index.ts`
)
const { runOnce } = await import(`${checkout}/packages/client/src/recipes/index.ts`)
const { Session } = await import(`${checkout}/packages/client/src/session/session.ts`)

const access = { token: process.env['HOLDFAST_CLIENT_TOKEN'], patienceMs: 300_000 }
const withinMs = 3_600_000
const range = { start: 4_096n, end: 2n ** 63n }
/** Tickets and persistent locks come in all of these shapes. */
const SHAPES = [
  ...['CR', 'CW', 'PR', 'PW', 'EX'].map((mode) => ({ name: mode, mode })),
  { name: 'range', range },
  { name: 'owner', owner: 'team' },
  { name: 'Straße-鍵' },
  { name: Uint8Array.of(0, 0xff, 0xfe) },
]

async function leaveMarkers() {
  const now = Date.now()
  const jobs = jobsAt(now)
  const { ask } = Session.prototype
  for (const { name, owner, runs, fails, isCutShort } of jobs) {
    Session.prototype.ask = function (call, ...rest) {
      const isLost = isCutShort && call.kind === 'unreserve'
      return isLost ? new Promise(() => undefined) : ask.call(this, call, ...rest)
    }
    for (const { options, at } of runs) {
      setClock(at)
      await using cluster = await connect(address, access)
      const space = owner ? cluster.lockspace('old').as(owner) : cluster.lockspace('old')
      let hasRun = false
      const job = () => {
        hasRun = true
        assert(!fails)
      }
      await runOnce(space, name, options, job).catch((error) => assert(fails, error))
      assert(hasRun, `${name} has not run`)
    }
  }
  Session.prototype.ask = ask
  setClock(now)
  return jobs.map(({ name, owner, done, due }) => ({ name, owner, done, due }))
}

async function leaveTickets(cluster) {
  const tickets = []
  const shapes = [...SHAPES, { name: 'persistent', persistent: true }]
  for (const { name, ...options } of shapes) {
    const lock = await cluster.lockspace('tickets').acquire(name, options)
    tickets.push({ space: 'tickets', name, ...options, ticket: await handOver(lock, { withinMs }) })
  }
  return tickets
}

/** The program still holds most of these when its node ends. */
async function leavePersistentLocks(cluster) {
  const space = cluster.lockspace('persistent')
  const take = (name, options = {}) => space.acquire(name, { persistent: true, ...options })
  for (const { name, ...options } of SHAPES) await take(name, options)
  await take('NL', { mode: 'NL' })
  for (const _ of [1, 2]) await take('two readers', { mode: 'PR' })
  await (await take('converted')).convert('PR', { range })

  const table = await space.acquire('table', { mode: 'CW' })
  await take('row', { parent: await space.acquire('page', { mode: 'PR', parent: table }), range })

  const valued = await take('value', { useValue: true })
  await valued.convert('EX', { value: counter.of(41n) })
  const orphan = await take('orphan', { useValue: true })
  await orphan.convert('EX', { value: counter.of(42n) })
  await orphan.handle.unlock({ orphan: true })
  await (await space.acquire('orphan of a plain lock')).handle.unlock({ orphan: true })
  await (await take('adopted')).handle.unlock({ orphan: true })
  await space.acquireOrphan('adopted')

  const above = [
    { name: 'table', mode: 'CW' },
    { name: 'page', mode: 'PR' },
  ]
  return [
    ...SHAPES,
    { name: 'NL', mode: 'NL' },
    { name: 'two readers', mode: 'PR', count: 2 },
    { name: 'converted', mode: 'PR', range },
    { name: 'row', range, above },
    { name: 'value', value: 41n },
    { name: 'orphan', value: 42n },
    { name: 'orphan of a plain lock' },
    { name: 'adopted' },
  ].map((one) => ({ space: 'persistent', ...one }))
}

/** These must not come back. */
async function leaveEnded(space) {
  const ticket = await handOver(await space.acquire('redeemed'), { withinMs })
  await (await redeem(space, ticket)).unlock()
  await (await space.acquire('unlocked', { persistent: true })).unlock()
  return [{ name: 'redeemed', ticket }, { name: 'unlocked' }]
}

const jobs = await leaveMarkers()
const cluster = await connect(address, { ...access, name: 'writer' })
if (order) await cluster.order(order)
const tickets = await leaveTickets(cluster)
const orphans = await leavePersistentLocks(cluster)
const ended = await leaveEnded(cluster.lockspace('old'))
const held = await cluster.lockspace('old').acquire('held')
await held.backUp?.()
const { timing } = await cluster.status()
console.log(textOf({ at: Date.now(), token: held.token, timing, jobs, tickets, orphans, ended }))
