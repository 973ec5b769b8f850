import { setImmediate as turn } from 'node:timers/promises'
import { Mutex } from 'async-mutex'
import { PAIRS_AT_ONCE, type Use } from '../measure/lanes.ts'

/** Each use is `PAIRS_AT_ONCE` pairs. */
export async function openMutex(): Promise<Use> {
  const mutex = new Mutex()
  return async () => {
    for (let pair = 0; pair < PAIRS_AT_ONCE; pair += 1) {
      const release = await mutex.acquire()
      release()
    }
    await turn()
  }
}
