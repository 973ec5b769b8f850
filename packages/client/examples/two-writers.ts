// Programs write to different parts of one file. Each locks more than it needs, and gives up what another one wants.
import { writeSync } from 'node:fs'
import type { Lock, Lockspace } from 'holdfast'

const LAST = 2n ** 64n - 1n

/** Returns a function that writes at a position. Await each write before the next one. */
export function fileWriter(
  files: Lockspace,
  name: string,
  descriptor: number,
): (position: number, bytes: Uint8Array) => Promise<void> {
  let lock: Lock | undefined
  let lastWritten = 0n

  /** Locks everything from there on. From 0 on, that is the whole file. */
  async function lockFrom(start: bigint): Promise<void> {
    lock?.release()
    const own = await files.acquire(name, { range: { start, end: LAST } })
    own.onBlocking(async (_mode, wanted) => {
      if (wanted === undefined || wanted.start <= lastWritten) await own.unlock()
      // A notice may be about a part that this program is already giving up.
      else if (wanted.start <= (own.range?.end ?? LAST))
        await own.convert('EX', { range: { start, end: wanted.start - 1n } })
    })
    lock = own
  }

  return async (position, bytes) => {
    const [first, last] = [BigInt(position), BigInt(position + bytes.length - 1)]
    const { start, end } = lock?.range ?? { start: 0n, end: LAST }
    if (lock?.held !== true || first < start || last > end) await lockFrom(first)
    lock?.assertHeld()
    // The write is synchronous, so the callback cannot give its bytes up meanwhile.
    writeSync(descriptor, bytes, 0, bytes.length, position)
    lastWritten = last
  }
}
