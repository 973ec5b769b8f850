/**
 * Preloaded into a node to inject the faults that an unprivileged user cannot cause from outside: clock steps
 * and hung disk writes. Commands arrive as lines on descriptor 3, and each gets a one-line reply.
 */
import { open } from 'node:fs/promises'
import { Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { stepWallClock } from './wall-clock.ts'

export interface TamperCommand {
  /** Steps the wall clock by this many ms; a negative number steps it back. */
  readonly stepMs?: number
  /** True: writes to files begin, but never end. */
  readonly isDiskHung?: boolean
}

export interface TamperReply {
  /** The node's wall-clock time, in ms. */
  readonly timeOfDay: number
  /** The number of writes that have hung so far. */
  readonly hungWrites: number
}

let disk = { isHung: false, recovered: Promise.resolve(), recover: (): void => undefined }
let hungWrites = 0

type Method = (this: unknown, ...given: unknown[]) => Promise<unknown>

async function breakWrites(): Promise<void> {
  await using file = await open(import.meta.filename)
  const methods = Object.getPrototypeOf(file) as Record<string, Method>
  for (const name of ['write', 'truncate', 'sync']) {
    const real = methods[name]
    if (real === undefined) throw new Error(`files have no method ${name}`)
    methods[name] = async function (...given) {
      if (disk.isHung) hungWrites += 1
      await disk.recovered
      return real.apply(this, given)
    }
  }
}

function handleCommand(command: TamperCommand): TamperReply {
  stepWallClock(command.stepMs ?? 0)
  if (command.isDiskHung === true && !disk.isHung) {
    const { promise, resolve } = Promise.withResolvers<void>()
    disk = { isHung: true, recovered: promise, recover: resolve }
  }
  if (command.isDiskHung === false) {
    disk.recover()
    disk = { ...disk, isHung: false }
  }
  return { timeOfDay: Date.now(), hungWrites }
}

await breakWrites()
const control = new Socket({ fd: 3 })
control.unref()
createInterface({ input: control }).on('line', (line) => {
  control.write(`${JSON.stringify(handleCommand(JSON.parse(line) as TamperCommand))}\n`)
})
