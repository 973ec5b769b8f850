/** A replica that takes a lock, and ends as its standard input says. */
import { writeSync } from 'node:fs'
import { sqlite } from '@holdfast/store-sqlite'
import { embed } from '../../src/index.ts'

const { file, isCustom, ...options } = JSON.parse(process.argv[2] as string)
const say = (line: string) => writeSync(1, `${line}\n`)
const cluster = await embed({
  ...options,
  store: isCustom ? { ...sqlite(file) } : sqlite(file),
  onEvent: () => undefined,
})
const lock = await cluster.lockspace('shop').acquire('order', { mode: 'PR' })
lock.signal.addEventListener('abort', () => process.exit(9))
process.on('exit', () => say(`lost ${lock.signal.aborted}`))
process.stdin.on('data', (how) => {
  if (String(how) === 'throw') throw new Error('a bug')
  process.exit(3)
})
say('holds')
