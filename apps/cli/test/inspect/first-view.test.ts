/** A node that has just started knows no members. A command that needs the name of a node waits for them. */
import { expect, test, vi } from 'vitest'
import { runLines } from '../shell/run-lines.ts'
import { holdfast } from '../support/in-process.ts'

vi.mock('../../src/access/open-cluster.ts', () => {
  async function openCluster() {
    const early = { members: [], trouble: { why: 'it starts', help: 'wait' } }
    const answers = [early, early]
    const status = async () => answers.pop() ?? { members: [{ node: 'n1' }] }
    return { status, locks: () => [], [Symbol.asyncDispose]: async () => undefined }
  }
  return { dialOptionsOf: () => ({}), openCluster, openAsAdmin: openCluster }
})

test('the shell', async () => {
  const { complaints } = await runLines({}, ['session a elsewhere'])
  expect(complaints).toContain('no node is called elsewhere; there are n1')
})

test('locks --node', async () => {
  expect(await holdfast('locks', '--node', 'n1')).toMatchObject({ code: 0, stdout: 'no locks\n' })
})
