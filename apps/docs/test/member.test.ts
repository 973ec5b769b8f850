// @module-tag slow
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import getPort from 'get-port'
import { expect, onTestFinished, test } from 'vitest'
import { startProgram } from './program.ts'

const example = new URL('../examples/member.ts', import.meta.url).pathname

test('two members agree on a view, and greet each other', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-member-'))
  const list = [`ann=${await getPort()}`, `bob=${await getPort()}`]
  const environment = { PEER_TOKEN: 'a-secret-of-some-length', LISTEN_MS: '0' }
  const members = ['ann', 'bob'].map((name) =>
    startProgram(example, [name, join(folder, name), ...list], environment),
  )
  onTestFinished(async () => {
    for (const member of members) member.kill('SIGKILL')
    await Promise.all(members.map(({ ended }) => ended))
    await rm(folder, { recursive: true })
  })
  const heard = await Promise.all(members.map((member) => member.said(/says/)))
  expect(heard).toEqual(['bob says hello', 'ann says hello'])
})
