/** A node that is alone comes back in a new container: on the same port, without its data folder and without `/tmp`. */
import { spawnSync } from 'node:child_process'
import { resolve } from 'node:path'
import { connect } from '@holdfast/client'
import { expect, test } from 'vitest'
import { type NodeProcess, startNodeProcess } from './node-process.ts'

const token = 'a-token-for-the-clients'
/** The project may lie below `/tmp`, so the container gets it back from its working folder. */
const NEW_FOLDERS = `cd "$0" && mount -t tmpfs none /tmp && mount -t tmpfs none /run && mkdir -p "$0" &&
  mount --no-canonicalize --rbind . "$0" && cd "$0" && unset TMPDIR XDG_RUNTIME_DIR && exec "$@"`
const project = resolve(import.meta.dirname, '../../..')
const container = ['--map-root-user', '--mount', 'sh', '-c', NEW_FOLDERS, project]
const hasContainers = spawnSync('unshare', [...container, process.execPath, '-v']).status === 0

function start(port: number, quickStart: boolean): Promise<NodeProcess> {
  const node = { name: 'n1', listen: { port }, clientToken: token, dataDir: '/run/n1', quickStart }
  // The node waits as long as a promise of its timing lasts, and that of the other tests is two minutes.
  return startNodeProcess({ node: { ...node, timing: 'wan' }, within: ['unshare', ...container] })
}

test('the node grants no lock that a program still trusts', async ({ skip }) => {
  skip(!hasContainers, 'this machine does not allow `unshare --mount`')
  await using before = await start(0, true)
  await using program = await connect(before.address, { token })
  const lock = await program.lockspace('s').acquire('a')
  await before.leave()
  expect(before.events).toContainEqual(expect.objectContaining({ kind: 'locks-saved' }))
  await using after = await start(Number(new URL(before.address).port), false)
  await using rival = await connect(after.address, { token })
  await rival.lockspace('s').acquire('a')
  expect(lock.held).toBe(false)
})
