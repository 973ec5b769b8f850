import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { describeStore } from '@holdfast/store/conformance'
import { sqlite } from '@holdfast/store-sqlite'
import { afterAll, expect, test } from 'vitest'
import { recordOf } from '../examples/alone.ts'

const folder = mkdtempSync(join(tmpdir(), 'holdfast-sqlite-'))
afterAll(() => rmSync(folder, { recursive: true }))
const file = join(folder, 'kit.db')

describeStore('SQLite', {
  open: () => sqlite(file),
  async freeze() {
    const other = new DatabaseSync(file)
    other.exec('BEGIN EXCLUSIVE')
    return () => other.close()
  },
})

test('a new file is for its user alone', async () => {
  expect(await recordOf(join(folder, 'new.db'), 'shop')).toBeUndefined()
  expect(statSync(join(folder, 'new.db')).mode & 0o077).toBe(0)
})

test('a file that is not fit gets a sentence, and stays as it is', async () => {
  const notes = join(folder, 'notes.txt')
  writeFileSync(notes, 'these are my notes, and no database')
  const other = new DatabaseSync(join(folder, 'other.db'))
  other.exec('CREATE TABLE holdfast (id)')
  other.close()
  for (const [name, sentence] of [
    ['notes.txt', 'is no SQLite database'],
    ['other.db', 'has another table called holdfast'],
    ['no/such/folder.db', 'cannot be made (ENOENT)'],
    ['.', 'cannot be opened'],
  ]) {
    const refusal = { name: 'StoreSetupError', message: expect.stringContaining(sentence) }
    await expect(recordOf(join(folder, name), 'shop')).rejects.toMatchObject(refusal)
  }
  expect(readFileSync(notes, 'utf8')).toBe('these are my notes, and no database')
})
