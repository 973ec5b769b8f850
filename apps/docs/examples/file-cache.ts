// Edits a text that several machines share. Each keeps it in memory, and saves it before another one gets it.
//
//     node file-cache.ts notes      (a shared folder; a line that you type is added, an empty one shows all)
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { connect, counter, type Lock } from 'holdfast'

const { HOLDFAST_ADDRESS = 'localhost' } = process.env
const [folder = 'notes'] = process.argv.slice(2)
mkdirSync(folder, { recursive: true })
const cluster = await connect(HOLDFAST_ADDRESS)

let lock: Lock | undefined
let text = ''
/** The file that the text comes from. Its name is the fencing token of its writer, and 0 is no file. */
let version = 0n
let isChanged = false

/** Steps run one after the other, whether a person, another machine or the clock wants them. */
let lastStep: Promise<void> = Promise.resolve()
function inTurn(step: () => Promise<void> | void): void {
  lastStep = lastStep.then(step)
}

setInterval(() => inTurn(save), 1_000).unref()
createInterface({ input: process.stdin })
  .on('line', (line) => inTurn(() => (line === '' ? show() : add(line))))
  .on('close', () => {
    inTurn(giveBack)
    inTurn(() => cluster.close())
  })

async function show(): Promise<void> {
  await take('PR')
  console.log(text)
}

async function add(line: string): Promise<void> {
  await take('EX')
  text += `${line}\n`
  isChanged = true
}

/** In PR nobody changes the text, and in EX nobody else reads it. */
async function take(mode: 'PR' | 'EX'): Promise<void> {
  if (lock?.held === true && (lock.mode === 'EX' || mode === 'PR')) return
  await giveBack()
  lock = await cluster.lockspace('files').acquire(folder, { mode, useValue: true })
  lock.onBlocking(() => inTurn(giveBack))
  const newest = lock.read(counter)
  if (newest.state === 'valid') return load(newest.value)
  // Nobody else has the text, or its writer has died. It needs a new file, which no late writer changes.
  if (mode === 'PR') return take('EX')
  load(newestVersion())
  isChanged = true
}

/** Saves the text before others can have the lock, and leaves them its version. */
async function giveBack(): Promise<void> {
  save()
  if (lock?.held === false) console.log('the lock was lost, and maybe the last changes')
  else await lock?.unlock(lock.mode === 'EX' ? { value: counter.of(version) } : undefined)
  lock = undefined
}

function save(): void {
  const { token, held } = lock ?? {}
  if (!isChanged || token === undefined) return
  writeFileSync(`${folder}/${token}.new`, text)
  renameSync(`${folder}/${token}.new`, `${folder}/${token}`)
  // Without the lock, this file is one that nobody reads, and the file before it may be in use.
  if (held === true && version !== token) rmSync(`${folder}/${version}`, { force: true })
  version = token
  isChanged = false
  console.log('saved')
}

function load(newest: bigint): void {
  if (newest === version) return
  text = newest === 0n ? '' : readFileSync(`${folder}/${newest}`, 'utf8')
  version = newest
}

function newestVersion(): bigint {
  const versions = readdirSync(folder).filter((name) => !name.endsWith('.new'))
  const [newest = 0n] = versions.map(BigInt).sort((a, b) => (a > b ? -1 : 1))
  return newest
}
