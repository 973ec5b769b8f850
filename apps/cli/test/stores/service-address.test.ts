// @module-tag extended
/** A rollout in which a new daemon finds an old one at the address of their Service. */
import { symlinkSync } from 'node:fs'
import { backup, DatabaseSync } from 'node:sqlite'
import getPort from 'get-port'
import { expect, onTestFinished, test } from 'vitest'
import { startCommand } from '../support/running.ts'
import { newFolder } from './servers.ts'

const TOKEN = 'the-token-of-the-clients'
const GRANTS = 'has recovered'

async function startRollout() {
  const [folder, port] = [newFolder(), await getPort()]
  const start = (name: string, file: string, more = {}) => {
    const node = startCommand(['node', '--quick-start', '--session-timeout-ms=0'], {
      HOLDFAST_NAME: name,
      HOLDFAST_PORT: '0',
      HOLDFAST_STORE: `sqlite:${folder}/${file}`,
      HOLDFAST_CLIENT_TOKEN: TOKEN,
      HOLDFAST_SERVICE_ADDRESS: `ws://127.0.0.1:${port}`,
      ...more,
    })
    onTestFinished(() => void node.child.kill('SIGKILL'))
    return node
  }
  // Nobody answers the first one.
  await start('old', 'old.db', { HOLDFAST_PORT: String(port) }).said(GRANTS)
  return { folder, start }
}

test.each(['an empty store', 'a copy of the store'])(
  'a node on %s does not start',
  async (kind) => {
    const { folder, start } = await startRollout()
    if (kind.includes('copy')) {
      using database = new DatabaseSync(`${folder}/old.db`)
      await backup(database, `${folder}/new.db`)
    }
    const node = start('new', 'new.db')
    const end = await Promise.race([node.ended, node.said('listens')])
    expect(end).toMatchObject({ code: 1, stdout: expect.stringMatching(/another store.*old\.db/) })
  },
)

test('another name of the same store, or another token, stops no rollout', async () => {
  const { folder, start } = await startRollout()
  symlinkSync(folder, `${folder}/alias`)
  await start('same', 'old.db').said(GRANTS)
  await start('renamed', 'alias/old.db').said(GRANTS)
  await start('rotated', 'old.db', { HOLDFAST_CLIENT_TOKEN: `new-${TOKEN}` }).said(GRANTS)
})
