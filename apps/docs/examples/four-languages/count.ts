// Adds 1 to the number in a file, five times.
import { readFile, writeFile } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from 'holdfast'

const [file = 'counter'] = process.argv.slice(2)
const cluster = await connect()
for (let turn = 0; turn < 5; turn += 1) {
  await cluster.lockspace('default').request('counter', { mode: 'EX' }, async (lock) => {
    const number = Number(await readFile(file, 'utf8')) + 1
    await delay(100) // Without the lock, another program would read the same number now.
    lock.assertHeld()
    await writeFile(file, String(number))
    console.log(number)
  })
}
await cluster.close()
