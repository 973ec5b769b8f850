// examples/alone.ts
import { createRandom, createTimerTable, type Machine } from '@holdfast/primitives'

/** Asks a peer again and again, at random intervals, until the peer is heard. */
export function createAsker(seed: string): Machine<'tick' | 'heard', 'ask'> {
  const random = createRandom(seed)
  const timers = createTimerTable<'ask'>()
  const outputs: 'ask'[] = []
  timers.set('ask', 0)
  return {
    handle(input, now) {
      if (input === 'heard') timers.clear('ask')
      for (const due of timers.expire(now)) {
        outputs.push(due)
        timers.set('ask', now + 100 + random.below(50))
      }
    },
    drain: () => outputs.splice(0),
    deadline: () => timers.next(),
  }
}
