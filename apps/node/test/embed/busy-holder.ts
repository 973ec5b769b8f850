/** Takes a lock, ends one of its threads as its arguments say, and computes for as long as the lock is held. */
import { once } from 'node:events'
import { writeSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import threads, { BroadcastChannel, type WorkerOptions } from 'node:worker_threads'
import { connect } from '@holdfast/client'
import { sqlite } from '@holdfast/store-sqlite'
import { embed } from '../../src/index.ts'

/** Each stands for a defect in a thread of Holdfast. */
const ENDS: Readonly<Record<string, string>> = {
  throws: 'throw new Error("a defect")',
  rejects: 'Promise.reject(new Error("a defect"))',
  exits: 'process.exit(1)',
  'runs out of memory': 'for (globalThis.list = {}; ; ) list = { list }',
}

const { end, file, address, inWorker, nodeInWorker, options } = JSON.parse(
  process.argv[2] as string,
)
const say = (line: string) => writeSync(1, `${line}\n`)
const started: threads.Worker[] = []

class MortalWorker extends threads.Worker {
  constructor(code: string, given: WorkerOptions) {
    const listen = `const ends = new BroadcastChannel('end'); ends.onmessage = () => { ${ENDS[end]} }`
    super(`${listen}; ${code}`, { ...given, resourceLimits: { maxOldGenerationSizeMb: 100 } })
    started.push(this)
  }
}

const embedHere = () => embed({ ...options, store: sqlite(file), onEvent: () => undefined })

async function open() {
  if (address) return await connect(address, options)
  if (!nodeInWorker) return await embedHere()
  const code = `import(${JSON.stringify(import.meta.url)})`
  const worker = new MortalWorker(code, { eval: true, argv: process.argv.slice(2) })
  const [own] = await once(worker, 'message')
  return await connect(own, { token: options.clientToken })
}

async function hold(): Promise<void> {
  Object.assign(threads, { Worker: MortalWorker })
  syncBuiltinESMExports()
  const cluster = await open()
  const lock = await cluster.lockspace('shop').acquire('order')
  const compute = (): void => {
    let heldAt = 0n
    for (let at = process.hrtime.bigint(); lock.held; at = process.hrtime.bigint()) heldAt = at
    say(`held until ${heldAt}, aborted ${lock.signal.aborted}`)
  }
  say('holds')
  while (!(await cluster.lockspace('shop').tryAcquire('go'))) await new Promise(setImmediate)
  if (end === 'is terminated') for (const one of started) void one.terminate()
  else if (end in ENDS) new BroadcastChannel('end').postMessage('')
  else process.on('exit', compute).exit()
  compute()
}

if (inWorker && threads.isMainThread) {
  new threads.Worker(import.meta.filename, { argv: process.argv.slice(2) }).on(
    'error',
    () => undefined,
  )
  process.stdin.resume()
} else if (nodeInWorker && !threads.isMainThread) {
  threads.parentPort?.postMessage((await embedHere()).embedded.address)
} else await hold()
