import { connect } from 'node:net'
import { createInterface } from 'node:readline'
import type { StoreAnswer, StoreCall } from './store.ts'

export type StoreClient = (call: StoreCall) => Promise<StoreAnswer>

/** Connects to the store. Answers come in the order of the calls. */
export function connectStore(path: string): StoreClient {
  const socket = connect(path)
  const waiting: ((answer: StoreAnswer) => void)[] = []
  createInterface({ input: socket }).on('line', (line) => {
    waiting.shift()?.(JSON.parse(line) as StoreAnswer)
  })
  return (call) =>
    new Promise((resolve) => {
      waiting.push(resolve)
      socket.write(`${JSON.stringify(call)}\n`)
    })
}
