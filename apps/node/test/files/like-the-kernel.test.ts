// @module-tag slow
/** The same random calls on the kernel's `F_OFD_SETLK`, and on three nodes. Each answer and each owner's ranges must agree. */
import { execFileSync, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { fileLocks } from '@holdfast/client/files'
import { createRandom } from '@holdfast/primitives'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { MemoryNodes, patient } from '../support/memory-nodes.ts'
import { isSweep } from '../support/sweep.ts'

const hasKernel = spawnSync('python3', ['-c', 'from fcntl import F_OFD_SETLK']).status === 0
const OWNERS = 4
const SIZE_MAX = 2n ** 63n

/** Offsets lie near one place, so that ranges meet: the beginning, the end of exact numbers, or the end of all. */
function drawCalls(seed, count) {
  const random = createRandom(seed)
  const base = [0n, 2n ** 53n - 20n, SIZE_MAX - 40n][seed % 3]
  return Array.from({ length: count }, () => {
    const kinds = [
      'lock',
      'lock',
      'tryLock',
      'tryLock',
      'unlock',
      'unlock',
      'unlock',
      'test',
      'test',
    ]
    const kind = random.chance(1, 60) ? 'reopen' : random.pick(kinds)
    return {
      do: kind,
      owner: random.below(OWNERS),
      ...(kind === 'unlock' ? {} : { mode: random.pick(['read', 'read', 'write']) }),
      start: String(random.chance(1, 30) ? 0n : base + BigInt(random.below(40))),
      length: String(random.chance(1, 12) ? 0 : 1 + random.below(random.pick([3, 14]))),
    }
  })
}

function playOnKernel(calls) {
  const script = join(import.meta.dirname, 'kernel.py')
  const input = JSON.stringify({ owners: OWNERS, calls })
  return JSON.parse(execFileSync('python3', [script], { input, maxBuffer: 2 ** 28 }).toString())
}

const inWords = ({ mode, start, length }) =>
  `${mode} ${start}-${length === undefined ? 'EOF' : BigInt(start) + BigInt(length) - 1n}`

/** A call that the kernel finds busy would wait for ever, so it only tries. */
async function answerOf(file, call, kernelAnswer) {
  const range = { start: BigInt(call.start), length: BigInt(call.length) }
  const kind = call.do === 'lock' && kernelAnswer === 'busy' ? 'tryLock' : call.do
  try {
    if (kind === 'unlock') return await file.unlock(range).then(() => 'done')
    const result = await file[kind]({ ...range, mode: call.mode })
    if (kind === 'test') return result ?? 'free'
    return result ? 'done' : 'busy'
  } catch (error) {
    if (error instanceof RangeError) return 'invalid'
    throw error
  }
}

/** Of several conflicting locks the kernel names any one. So Holdfast must name one of them, with its whole range. */
function checkConflict(conflict, { call, files, step }) {
  const holder = files.findIndex(({ owner }) => owner === conflict.owner)
  const [start, length] = [BigInt(call.start), BigInt(call.length)]
  expect(step.answer).toMatch(/^(read|write) /)
  expect(holder).not.toBe(call.owner)
  expect(step.held[holder]).toContain(inWords(conflict))
  expect([call.mode, conflict.mode]).toContain('write')
  expect(length === 0n || BigInt(conflict.start) < start + length).toBe(true)
  const behind = conflict.length && BigInt(conflict.start) + BigInt(conflict.length)
  expect(behind === undefined || start < behind).toBe(true)
}

describe.skipIf(!hasKernel)('file locks, where Linux and python3 are present', () => {
  const nodes = new MemoryNodes()
  let clusters = []
  beforeAll(async () => {
    clusters = await Promise.all((await nodes.startAll(patient)).map((node) => node.connect()))
  })
  afterAll(() => nodes.close())

  async function locksOn(name) {
    const found = []
    for await (const lock of clusters[0].locks({ filter: { resource: { space: 'files', name } } }))
      found.push(lock)
    return found
  }

  const seeds = Array.from({ length: isSweep ? 21 : 3 }, (_, seed) => seed)
  test.each(seeds)('answer as the kernel does (seed %i)', async (seed) => {
    const calls = drawCalls(seed, isSweep ? 1_000 : 300)
    const steps = playOnKernel(calls)
    const name = `file-${seed}`
    const open = (owner) => fileLocks(clusters[owner % 3]).open(name)
    const files = await Promise.all(Array.from({ length: OWNERS }, (_, owner) => open(owner)))
    for (const [at, call] of calls.entries()) {
      const step = steps[at]
      const where = `call ${at}: ${JSON.stringify(call)}`
      if (call.do === 'reopen') {
        await files[call.owner].close()
        files[call.owner] = await open(call.owner)
      } else {
        const answer = await answerOf(files[call.owner], call, step.answer)
        if (typeof answer === 'string') expect(answer, where).toBe(step.answer)
        else checkConflict(answer, { call, files, step })
      }
      expect(
        files.map(({ held }) => held.map(inWords)),
        where,
      ).toEqual(step.held)
      // The master has one lock for each range, and no other.
      if (at % 10 === 0) expect(await locksOn(name), where).toHaveLength(step.held.flat().length)
    }
    const answers = new Set(steps.map(({ answer }) => answer.split(' ')[0]))
    expect([...answers]).toEqual(expect.arrayContaining(['done', 'busy', 'free', 'read', 'write']))
    await Promise.all(files.map((file) => file.close()))
    expect(await locksOn(name)).toEqual([])
  })
})
