/**
 * The threads of the programs in a world. `replace-system.ts` gives this module to the client library and to
 * `embed`, in place of `node:worker_threads`. The connection thread handles each message synchronously, because the
 * program may wait for it.
 */
import { EventEmitter } from 'node:events'
import { currentProcess, type Process } from './process.ts'

const CLOSE = Symbol('close')

/** The thread's entry module listens here, for the threads of all programs. */
export const workerData: EventEmitter = new EventEmitter()

/** The connection thread. */
export class Worker extends EventEmitter {
  readonly unref = (): void => undefined

  constructor(_: string, options: { readonly workerData: MessagePort }) {
    super()
    options.workerData.isOfAllThreads = true
  }
}

export class MessagePort extends EventEmitter {
  /** True for the port that takes the requests for the connection thread. All programs share one. */
  isOfAllThreads = false
  owner: Process = currentProcess()
  other: MessagePort | undefined
  readonly unread: unknown[] = []

  constructor() {
    super()
    // A port keeps its messages until it has a listener.
    this.on('newListener', () => this.#readLater())
  }

  postMessage(message: unknown, ports: readonly MessagePort[] = []): void {
    const { other } = this
    if (other === undefined) return
    const receiver = other.isOfAllThreads ? currentProcess().thread : other.owner
    for (const port of ports) port.owner = receiver
    if (other.isOfAllThreads) receiver.run(() => workerData.emit('message', message))
    else other.#take(ports.length > 0 ? message : structuredClone(message))
  }

  close(): void {
    const { other } = this
    if (other === undefined) return
    this.other = undefined
    other.other = undefined
    this.unread.length = 0
    for (const port of [this, other]) port.#take(CLOSE)
  }

  #take(message: unknown): void {
    this.unread.push(message)
    if (!this.owner.isThread) this.#readLater()
    else this.owner.run(() => this.#read())
  }

  #readLater(): void {
    this.owner.after(0, () => this.#read())
  }

  #read(): void {
    const [next] = this.unread
    if (next === undefined || (next !== CLOSE && this.listenerCount('message') === 0)) return
    this.unread.shift()
    if (this.unread.length > 0) this.#readLater()
    this.emit(next === CLOSE ? 'close' : 'message', next)
  }
}

export class MessageChannel {
  readonly port1: MessagePort = new MessagePort()
  readonly port2: MessagePort = new MessagePort()

  constructor() {
    this.port1.other = this.port2
    this.port2.other = this.port1
  }
}

export function receiveMessageOnPort({ unread }: MessagePort): { message: unknown } | undefined {
  return unread.length === 0 || unread[0] === CLOSE ? undefined : { message: unread.shift() }
}

/** Under `ulimit -v`, the library waits for this flag of a new thread. A virtual one reserves no address space. */
export function setEnvironmentData(_key: string, started: Int32Array): void {
  started.fill(1)
}
