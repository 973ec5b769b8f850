/** Calls between two threads. All share one port, so they arrive in the order in which they were made. */
import { MessagePort } from 'node:worker_threads'
import { setImmediate } from '@holdfast/transport/timers'
import { type CloneableError, fromCloneable, toCloneable } from './cloneable.ts'

type Methods<Api> = Record<keyof Api, (...args: never[]) => unknown>

type Message =
  | readonly [kind: 'notify', method: string, args: unknown[]]
  | readonly [kind: 'call', method: string, args: unknown[], id: number]
  | readonly [kind: 'block', method: string, args: unknown[], done: Int32Array<SharedArrayBuffer>]
  | readonly [kind: 'result', id: number, value: unknown]
  | readonly [kind: 'error', id: number, error: CloneableError]

/** One end. It serves `Own`, and calls `Other`. */
export class Rpc<Own extends Methods<Own>, Other extends Methods<Other>> {
  readonly #port: MessagePort
  readonly #handlers: Record<string, (...args: unknown[]) => unknown> = {}
  readonly #pending = new Map<number, PromiseWithResolvers<unknown>>()
  #lastId = 0
  #inTurn = 0
  #closedWith: Error | undefined

  constructor(port: MessagePort) {
    this.#port = port
    port.on('message', (message: Message) => this.#onMessage(message))
  }

  /**
   * Node.js delivers up to 1,000 messages in a row, including new ones. With a quick other end, their handlers would
   * starve the timers and sockets of this thread. So only the first message of a turn is handled at once.
   */
  #onMessage(message: Message): void {
    const isFirst = this.#inTurn === 0
    this.#inTurn += 1
    setImmediate(() => {
      this.#inTurn -= 1
      if (!isFirst) this.#receive(message)
    })
    if (isFirst) this.#receive(message)
  }

  serve(handlers: Partial<Own>): void {
    Object.assign(this.#handlers, handlers)
  }

  /** Has no response. An exception of the handler is uncaught in its thread. */
  notify<Name extends keyof Other & string>(method: Name, ...args: Parameters<Other[Name]>): void {
    this.#post(['notify', method, args])
  }

  async call<Name extends keyof Other & string>(
    method: Name,
    ...args: Parameters<Other[Name]>
  ): Promise<Awaited<ReturnType<Other[Name]>>> {
    if (this.#closedWith !== undefined) throw this.#closedWith
    this.#lastId += 1
    const ports = (args as unknown[]).filter((arg) => arg instanceof MessagePort)
    this.#post(['call', method, args, this.#lastId], ports)
    const response = Promise.withResolvers<unknown>()
    this.#pending.set(this.#lastId, response)
    return (await response.promise) as Awaited<ReturnType<Other[Name]>>
  }

  /** Blocks this thread until the handler has settled, as an `exit` listener must. False after the timeout. */
  callBlocking<Name extends keyof Other & string>(
    timeoutMs: number,
    method: Name,
    ...args: Parameters<Other[Name]>
  ): boolean {
    if (this.#closedWith !== undefined) return false
    const done = new Int32Array(new SharedArrayBuffer(4))
    this.#post(['block', method, args, done])
    return Atomics.wait(done, 0, 0, timeoutMs) !== 'timed-out'
  }

  unref(): void {
    this.#port.unref()
  }

  /** Rejects all pending and later calls. */
  close(error: Error): void {
    this.#closedWith ??= error
    this.#port.close()
    for (const { reject } of this.#pending.values()) reject(error)
    this.#pending.clear()
  }

  #post(message: Message, ports: MessagePort[] = []): void {
    this.#port.postMessage(message, ports)
  }

  #receive(message: Message): void {
    if (message[0] === 'notify') this.#handlers[message[1]]?.(...message[2])
    else if (message[0] === 'call') void this.#respond(message[1], message[2], message[3])
    else if (message[0] === 'block') void this.#unblockAfter(message[1], message[2], message[3])
    else {
      const response = this.#pending.get(message[1])
      this.#pending.delete(message[1])
      if (message[0] === 'result') response?.resolve(message[2])
      else response?.reject(fromCloneable(message[2]))
    }
  }

  async #unblockAfter(
    method: string,
    args: unknown[],
    done: Int32Array<SharedArrayBuffer>,
  ): Promise<void> {
    // No call has the id 0, so the caller drops the response.
    await this.#respond(method, args, 0)
    Atomics.store(done, 0, 1)
    Atomics.notify(done, 0)
  }

  async #respond(method: string, args: unknown[], id: number): Promise<void> {
    try {
      this.#post(['result', id, await this.#handlers[method]?.(...args)])
    } catch (error) {
      this.#post(['error', id, toCloneable(error)])
    }
  }
}
