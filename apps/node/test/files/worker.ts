/**
 * Adds one to some records of a file, again and again, until its parent says `stop`. A record is a count and the token of its
 * last writer. Arguments: the nodes, the token of clients, a path to the file, and the number of this worker.
 */
import { openSync, readSync, writeSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { connect, LockLostError } from '@holdfast/client'
import { fileIdentity, fileLocks } from '@holdfast/client/files'
import { createRandom } from '@holdfast/primitives'

const [addresses, token, path, number] = process.argv.slice(2)
const [RECORDS, BYTES] = [8, 16]
const random = createRandom(number)
const cluster = await connect(addresses, { token, patienceMs: 60_000 })
const open = async () => fileLocks(cluster).open(await fileIdentity(path))
const fd = openSync(path, 'r+')
const seen = { updates: 0, losses: 0, fallenTokens: 0 }

/** Locks three records, gives the middle one back, and changes the outer ones. */
async function update(file) {
  const start = BYTES * random.below(RECORDS - 2)
  const { token: fence } = await file.lock({ mode: 'write', start, length: 3 * BYTES })
  const records = [start, start + 2 * BYTES].map((at) => ({ at, data: new BigUint64Array(2) }))
  for (const { at, data } of records) readSync(fd, data, 0, BYTES, at)
  await file.unlock({ start: start + BYTES, length: BYTES })
  await delay(2)
  file.signal.throwIfAborted()
  for (const { at, data } of records) {
    if (data[1] >= fence) seen.fallenTokens += 1
    writeSync(fd, BigUint64Array.of(data[0] + 1n, fence), 0, BYTES, at)
    seen.updates += 1
  }
  await file.unlock()
}

// These two ranges stay all the time.
const standing = await open()
await standing.lock({ mode: 'write', start: 1_000 * (Number(number) + 1), length: 30 })
await standing.unlock({ start: 1_000 * (Number(number) + 1) + 10, length: 10 })

let isOver = false
const tell = () => process.send({ ...seen, standing: standing.held.length })
process.on('disconnect', () => process.exit())
process.on('message', (word) => {
  if (word === 'stop') isOver = true
  else tell()
})
tell()
for (let file = await open(); !isOver;) {
  try {
    await update(file)
  } catch (error) {
    if (!LockLostError.is(error)) throw error
    seen.losses += 1
    await file.close()
    file = await open()
  }
}
tell()
