// @module-tag slow
import { execFileSync, execSync, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { Worker } from 'node:worker_threads'
import { sqlite } from '@holdfast/store-sqlite'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { recordOf } from '../examples/alone.ts'

const root = fs.mkdtempSync(join(tmpdir(), 'holdfast-sqlite-'))
afterAll(() => fs.rmSync(root, { recursive: true }))
const fresh = () => join(fs.mkdtempSync(join(root, 'case-')), 'app.db')
const patient = () => AbortSignal.timeout(60_000)
const refusal = (words: string) => ({
  name: 'StoreSetupError',
  message: expect.stringContaining(words),
})
const isLinux = process.platform === 'linux'

const RECORD = { stamp: 'a', text: '{}' }
const EARLIER = `CREATE TABLE IF NOT EXISTS holdfast (cluster TEXT PRIMARY KEY, stamp TEXT NOT NULL, record TEXT NOT NULL);
  INSERT INTO holdfast VALUES ('shop', 'a', '{}');`
const ORDERS = 'CREATE TABLE orders (id); INSERT INTO orders VALUES (1);'

function application(file: string, sql: string): DatabaseSync {
  const database = new DatabaseSync(file)
  onTestFinished(() => database.close())
  database.exec(sql)
  return database
}

/** Another process reads, because a read in this one would end the locks. */
const bytesBeside = (file: string) => execSync('cksum *', { cwd: join(file, '..') }).toString()

function isLocked(file: string): boolean {
  const program =
    "new (require('node:sqlite').DatabaseSync)(process.argv[1]).exec('BEGIN IMMEDIATE')"
  return spawnSync(process.execPath, ['-e', program, file]).stderr.includes('locked')
}

test.each([
  ['with tables', ORDERS],
  ['in WAL mode', `PRAGMA journal_mode = WAL; ${ORDERS}`],
  ['with the table of an earlier release', EARLIER + ORDERS],
  ['whose own tables are still in its log', `${EARLIER} PRAGMA journal_mode = WAL; ${ORDERS}`],
  ['that it has just opened', ''],
])("an application's file %s is refused under each name, and stays as it is", async (_, sql) => {
  const file = fresh()
  application(file, sql)
  fs.symlinkSync(file, `${file}.soft`)
  fs.linkSync(file, `${file}.hard`)
  const before = bytesBeside(file)
  const refused = ['', '.soft', '.hard', '-wal', '-shm', '-journal'].map((end) =>
    expect(recordOf(file + end, 'shop')).rejects.toMatchObject({ name: 'StoreSetupError' }),
  )
  await Promise.all(refused)
  expect(bytesBeside(file)).toBe(before)
})

test.each(['this thread', 'a worker'])(
  "an application's lock survives a refusal in %s",
  async (where) => {
    const file = fresh()
    application(file, `${ORDERS} BEGIN IMMEDIATE`)
    const example = new URL('../examples/alone.ts', import.meta.url).href
    const program = `import(${JSON.stringify(example)}).then((it) => it.recordOf(${JSON.stringify(file)}, 'shop'))`
    const inWorker = async () => {
      const worker = new Worker(program, { eval: true })
      await once(worker, 'exit').finally(() => worker.terminate())
    }
    const attempt =
      where === 'a worker' ? inWorker() : sqlite(file).check('shop', AbortSignal.timeout(5_000))
    await expect(attempt).rejects.toMatchObject(refusal('belongs to another program'))
    expect(isLocked(file)).toBe(true)
    // The test can see the loss.
    fs.readFileSync(file)
    expect(isLocked(file)).toBe(false)
  },
)

test.each([
  ['replaces', (file: string, other: string) => fs.renameSync(other, file)],
  ['overwrites', (file: string, other: string) => execFileSync('cp', [other, file])],
  ['takes over', (file: string) => application(file, ORDERS)],
])('a running store stops when an application %s its file', async (_, harm) => {
  const [file, other] = [fresh(), fresh()]
  const store = sqlite(file)
  expect(await store.swap('shop', undefined, RECORD, patient())).toBe(true)
  application(other, ORDERS)
  harm(file, other)
  const before = bytesBeside(file)
  const swap = store.swap('shop', 'a', { stamp: 'b', text: '' }, patient())
  await expect(swap).rejects.toMatchObject(refusal('belongs to another program'))
  expect(bytesBeside(file)).toBe(before)
})

test('a file of an earlier release opens, and loses its readers', async () => {
  const file = fresh()
  application(file, `${EARLIER} ANALYZE; VACUUM`)
  fs.chmodSync(file, 0o644)
  expect(await recordOf(file, 'shop')).toEqual(RECORD)
  expect(fs.statSync(file).mode & 0o077).toBe(0)
})

test.runIf(isLinux)('an empty file that nobody has open is taken, for its user alone', async () => {
  const file = fresh()
  fs.writeFileSync(file, '', { mode: 0o644 })
  expect(await recordOf(file, 'shop')).toBeUndefined()
  expect(fs.statSync(file).mode & 0o077).toBe(0)
})

test.skipIf(spawnSync('sqlite3', ['--version']).status !== 0)(
  'the command in the refusal carries the record over (skipped where sqlite3 is not installed)',
  async () => {
    const [file, next] = [fresh(), fresh()]
    application(file, `PRAGMA journal_mode = WAL; ${ORDERS} ${EARLIER}`)
    const { message } = await recordOf(file, 'shop').catch((error) => error)
    execSync(
      message
        .replace(/^.*run: /, '')
        .replace('OLD', file)
        .replace('NEW', next),
    )
    expect(await recordOf(next, 'shop')).toEqual(RECORD)
  },
)
