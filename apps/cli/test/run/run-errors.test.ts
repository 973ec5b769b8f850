// @module-tag extended
/** What can go wrong before the command of `holdfast run` starts is no bug of holdfast. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { connect } from '@holdfast/client'
import { createNode } from '@holdfast/node'
import { expect, onTestFinished, test } from 'vitest'
import { folderOfTest } from '../support/folder.ts'
import { holdfast } from '../support/in-process.ts'

/** A node on which the user `jobs` may have one lock. */
async function setUp() {
  const folder = await folderOfTest()
  const [accessFile, tokenFile] = [join(folder, 'access.json'), join(folder, 'token')]
  const add = async (...words: string[]) =>
    (await holdfast('add-user', ...words, '--access-file', accessFile)).stdout.trim()
  const tokens = [
    await add('jobs', '--lock', 'default', '--locks', '1'),
    await add('ops', '--admin'),
  ]
  await writeFile(tokenFile, tokens[0])
  const limits = { sessionLeaseMs: 3_600_000 }
  const node = await createNode({ name: 'n1', listen: { port: 0 }, accessFile, limits })
  const [jobs, ops] = await Promise.all(tokens.map((token) => connect(node.address, { token })))
  onTestFinished(async () => {
    await Promise.all([jobs.close(), ops.close()])
    await node.close()
  })
  return { jobs, ops, run: ['run', '--address', node.address, '--token-file', tokenFile] }
}

function expectEnd({ code, stderr }, wanted: number, words: RegExp) {
  expect([code, stderr.replace(/\s+/g, ' ')]).toEqual([wanted, expect.stringMatching(words)])
  expect(stderr).not.toMatch(/\.ts:\d+/)
}

test('at the quota of locks it ends with 69, also with -E 0', async () => {
  const { jobs, run } = await setUp()
  await jobs.lockspace('default').acquire('first')
  for (const flags of [[], ['-n', '-E', '0'], ['--slots', '2'], ['--slots', '2', '-n']]) {
    expectEnd(await holdfast(...run, ...flags, 'a', 'true'), 69, /not started: .* user jobs/)
  }
})

test('when an operator takes its waiting request, it ends with 69', async () => {
  const { ops, run } = await setUp()
  await ops.lockspace('default').acquire('a')
  const ended = holdfast(...run, 'a', 'true')
  const waiter = async () => (await ops.locks()).find(({ wanted }) => wanted !== undefined)
  await expect.poll(waiter, { timeout: 20_000 }).toBeDefined()
  const { node, session, lock } = await waiter()
  await ops.revoke(`${node}/${session}#${lock}`, 'not today')
  expectEnd(await ended, 69, /not started: .*not today/)
})
