/** Worker threads on the virtual event loop. Each loads a copy of its modules, as a real one does. */
import { EventEmitter } from 'node:events'
import { syncBuiltinESMExports } from 'node:module'
import { type Context, currentContext, currentThread, schedule } from './event-loop.ts'
import { inCopy } from './modules.ts'

let started = 0

class MessagePort extends EventEmitter {
  other: MessagePort | undefined
  readonly unread: unknown[] = []
  /** A port keeps its messages until a thread listens. */
  #listener: Context | undefined

  constructor() {
    super()
    this.on('newListener', (event) => {
      if (event !== 'message') return
      this.#listener = currentContext()
      for (const _ of this.unread) this.#readSoon()
    })
  }

  readonly ref = (): void => undefined
  readonly unref = (): void => undefined

  postMessage(message: unknown): void {
    if (this.other === undefined) return
    this.other.unread.push(clone(message))
    this.other.#readSoon()
  }

  close(): void {
    for (const port of this.other ? [this, this.other] : []) {
      port.other = undefined
      schedule(0, () => port.emit('close'), port.#listener)
    }
  }

  #readSoon(): void {
    const read = (): void => {
      if (this.unread.length > 0) this.emit('message', this.unread.shift())
    }
    if (this.#listener) schedule(0, read, this.#listener)
  }
}

/** As `structuredClone`, which does not know these ports. */
function clone(value: unknown): unknown {
  if (value instanceof MessagePort) return value
  if (Array.isArray(value)) return value.map(clone)
  if (value?.constructor !== Object) return structuredClone(value)
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, clone(part)]))
}

class MessageChannel {
  readonly port1 = new MessagePort()
  readonly port2 = new MessagePort()

  constructor() {
    this.port1.other = this.port2
    this.port2.other = this.port1
  }
}

class Worker extends EventEmitter {
  readonly ref = (): void => undefined
  readonly unref = (): void => undefined

  /** `start` is the URL of a module, or a script that imports one. */
  constructor(start: string | URL, { workerData }: { readonly workerData?: unknown }) {
    super()
    const [url] = /file:[^"]+/.exec(String(start)) ?? []
    const process = currentThread.getStore()?.process
    if (url === undefined || process === undefined) throw new Error('cannot simulate this thread')
    started += 1
    const entry = inCopy(url, `${process}/thread-${started}`)
    const load = (): void => {
      Object.assign(globalThis.process.getBuiltinModule('node:worker_threads'), { workerData })
      syncBuiltinESMExports()
      void import(entry)
    }
    currentThread.run({ process, blockedUntil: 0 }, () => schedule(0, load))
  }
}

export const threads: object = {
  MessageChannel,
  MessagePort,
  Worker,
  receiveMessageOnPort: ({ unread }: MessagePort) =>
    unread.length > 0 ? { message: unread.shift() } : undefined,
}
