import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { describeStore } from '@holdfast/store/conformance'
import { sqlite } from '@holdfast/store-sqlite'
import { afterAll, expect, test, vi } from 'vitest'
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

test.each([
  [':memory:', 'cannot share a database in memory'],
  ['file:h.db', 'begins with a scheme'],
  ['sqlite:h.db', 'begins with a scheme'],
  ['h.db?mode=rwc', 'takes no parameters'],
  ['h.db;Version=3', 'takes no parameters'],
  ['My%20Locks.db', 'an escape such as %20'],
  ['{{ file }}', 'a template'],
])('%s is not taken for the name of a file', (path, advice) => {
  expect(() => sqlite(path)).toThrow(advice)
})

test('a folder that exists may have any name', () => {
  const file = join(folder, 'feature%2Fx', 'h.db')
  mkdirSync(join(file, '..'))
  expect(sqlite(file).description).toBe(`sqlite:${file}`)
})

test('a file that an earlier release made with such a name stays in use, with a warning', () => {
  using warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
  const odd = join(folder, 'h.db;mode=rwc')
  writeFileSync(odd, '')
  expect(sqlite(odd).description).toBe(`sqlite:${odd}`)
  expect(warn.mock.calls).toEqual([[expect.stringContaining('rename it'), 'HoldfastWarning']])
})
