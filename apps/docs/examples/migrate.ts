// Brings a database to its newest schema. All instances of a service run it before they serve.
//
//     node migrate.ts shop.db
import { DatabaseSync } from 'node:sqlite'
import { setTimeout as delay } from 'node:timers/promises'
import { connect, type Lock } from 'holdfast'

const migrations = [
  'create table customer (name text)',
  'alter table customer add column country text',
  'create index customer_by_country on customer (country)',
]

const { HOLDFAST_ADDRESS = 'localhost', WORK_MS = '100' } = process.env
const [file = 'shop.db'] = process.argv.slice(2)
const database = new DatabaseSync(file)
const cluster = await connect(HOLDFAST_ADDRESS)
// Whoever comes second waits here until all is done.
await cluster.lockspace('schemas').request('shop', migrate)
await cluster.close()
console.log(`the schema has version ${migrations.length}`)

async function migrate(lock: Lock): Promise<void> {
  database.exec('create table if not exists schema (version integer primary key)')
  const { done } = database.prepare('select count(*) as done from schema').get() ?? {}
  for (const [version, migration] of [...migrations.entries()].slice(Number(done))) {
    lock.assertHeld()
    database.exec('begin immediate')
    // The key is refused when somebody has made this step since, so no step is made twice.
    database.prepare('insert into schema values (?)').run(version + 1)
    database.exec(migration)
    // Stands for a step that takes longer.
    await delay(Number(WORK_MS))
    database.exec('commit')
    console.log(`made version ${version + 1}`)
  }
}
