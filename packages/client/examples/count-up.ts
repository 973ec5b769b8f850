import { counter, type Lock } from 'holdfast'

/**
 * The next number of a series that a whole cluster counts together. The program has `lock` in NL with
 * `useValue` for as long as it runs. The value lives as long as any program has a lock on the name.
 */
export async function countUp(lock: Lock): Promise<bigint> {
  await lock.convert('EX')
  const read = lock.read(counter)
  if (read.state === 'not-valid') {
    await lock.convert('NL')
    throw new Error(`a writer died; the last number known is ${read.last}`)
  }
  const next = read.state === 'valid' ? read.value + 1n : 1n
  await lock.convert('NL', { value: counter.of(next) })
  return next
}
