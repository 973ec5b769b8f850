/** A program of today, which uses each thing that a release has left. It prints those that do not behave. */

import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import { connect, counter, OrphanNotFoundError, redeem } from '@holdfast/client'
import { runOnce } from '@holdfast/client/recipes'
import { setClock } from './clock.ts'
import { readLeft } from './left.ts'

const [folder, address] = process.argv.slice(2)
const left = readLeft(folder)
const open = (more = {}) =>
  connect(address, { token: process.env['HOLDFAST_CLIENT_TOKEN'], patienceMs: 300_000, ...more })
const cluster = await open()

const faults = []
async function check(kind: string, items, find): Promise<void> {
  for (const item of items)
    await find(item).catch(({ message }) => faults.push(`${kind} ${item.name ?? ''}: ${message}`))
}

async function isFree(space, name, options = {}): Promise<boolean> {
  const lock = await space.tryAcquire(name, options)
  await lock?.unlock()
  return lock !== undefined
}

/** It keeps out a writer, but not its owner, and nobody beside its range. */
async function blocks(space, { name, mode, range, owner }, parent?): Promise<void> {
  assert.equal(await isFree(space, name, { parent }), mode === 'NL', 'it blocks no writer')
  if (owner) assert(await isFree(space, name, { owner }), 'it blocks its owner')
  const beside = range && { start: 0n, end: range.start - 1n }
  if (beside) assert(await isFree(space, name, { parent, range: beside }), 'it blocks too much')
}

function isLike(lock, { mode = 'EX', range }): void {
  assert.deepEqual({ mode: lock.mode, range: lock.range }, { mode, range })
  if (mode === 'EX') assert(lock.token > left.token, 'its token has not risen')
}

async function findTicket(item): Promise<void> {
  const space = cluster.lockspace(item.space ?? 'old')
  await blocks(space, item)
  const lock = await redeem(space, item.ticket)
  isLike(lock, item)
  await lock.unlock()
  await findEnded(item)
}

async function findEnded({ space: spaceName = 'old', name, ticket }): Promise<void> {
  const space = cluster.lockspace(spaceName)
  if (ticket) await assert.rejects(redeem(space, ticket), OrphanNotFoundError)
  assert(await isFree(space, name), 'it blocks after its end')
}

/** Only the shutdown of a single node saves values. Elsewhere a program must learn that the value is lost. */
function hasValue(lock, expected: bigint): void {
  const { state, value, last } = lock.read(counter)
  if (folder.endsWith('single-stopped')) assert.equal(value ?? last, expected)
  else assert.equal(state, 'not-valid')
}

async function findOrphan(item): Promise<void> {
  const { name, mode, owner, value, above = [], count = 1 } = item
  const space = cluster.lockspace(item.space ?? 'old')
  const parents = []
  for (const one of above) {
    await blocks(space, one, parents[0])
    parents.unshift(await space.acquireOrphan(one.name, { mode: one.mode, parent: parents[0] }))
  }
  const options = { mode, owner, parent: parents[0], useValue: value !== undefined }
  for (let adopted = 0; adopted < count; adopted += 1) {
    await blocks(space, item, parents[0])
    const lock = await space.acquireOrphan(name, options)
    isLike(lock, item)
    if (value !== undefined) hasValue(lock, value)
    await lock.unlock()
  }
  await assert.rejects(space.acquireOrphan(name, options), OrphanNotFoundError)
  for (const parent of parents) await parent.unlock()
  await findEnded(above[0] ? { space: item.space, ...above[0] } : item)
}

async function findRun(connection, { name, owner, options }, isDue: boolean): Promise<void> {
  const space = owner ? connection.lockspace('old').as(owner) : connection.lockspace('old')
  let hasRun = false
  const running = runOnce(space, name, options, () => {
    hasRun = true
  })
  // Inside a merged marker nobody can tell which runs have begun.
  await running.catch((error) => {
    if (isDue || !/merge/.test(name) || !/cannot tell/.test(error.message)) throw error
  })
  assert.equal(hasRun, isDue, `${isDue ? 'skipped' : 'repeated'} for ${JSON.stringify(options)}`)
}

/** Each time of day has its own connection, as on another machine. Its end frees the locks of `atLeastMs`. */
async function checkRuns(kind: string, callsOf, isDue: boolean): Promise<void> {
  const calls = left.jobs.flatMap((job) => callsOf(job).map((call) => ({ ...job, ...call })))
  for (const [at, ofTime] of Map.groupBy(calls, ({ at }) => at)) {
    setClock(at)
    await using connection = await open()
    // Two calls for one job at once would skip it even without a marker.
    const ofJobs = [...Map.groupBy(ofTime, ({ name }) => name).values()]
    const find = (call) => findRun(connection, call, isDue)
    await Promise.all(ofJobs.map((ofJob) => check(kind, ofJob, find)))
  }
}

/** A node refuses a program that asks for more than the cluster's session timeout. */
async function findTiming(timing: string): Promise<void> {
  // The fixtures' timeout is longer than their grace period, so its conversion only drops that.
  const converted = timing.replace(/ graceMs=\d+/, '')
  // The conversion takes a view of its own, which may come after the first grant.
  for (let tries = 0; tries < 300 && (await cluster.status()).timing !== converted; tries += 1)
    await delay(100)
  assert.equal((await cluster.status()).timing, converted)
  const sessionTimeoutMs = Number(/sessionTimeoutMs=(\d+)/.exec(timing)[1])
  await (await open({ sessionTimeoutMs })).close()
  await assert.rejects(open({ sessionTimeoutMs: sessionTimeoutMs + 1 }), /session ?timeout/i)
}

// This waits until the locks of the release's program have expired.
const held = await cluster.lockspace('old').acquire('held')
if (!(held.token > left.token)) faults.push(`token: ${held.token} follows ${left.token}`)
await check('timing', left.timing ? [left.timing] : [], findTiming)
await check('ticket', left.tickets, findTicket)
await check('orphan', left.orphans, findOrphan)
await check('ended', left.ended, findEnded)
await cluster.close()
await checkRuns('marker', ({ done }) => done, false)
await checkRuns('new run', ({ due }) => [due], true)
// A new run may merge the stored markers.
await checkRuns('marker after a new run', ({ due, done }) => [due, ...done], false)
console.log(JSON.stringify(faults))
