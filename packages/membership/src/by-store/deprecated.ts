import type { Nearby, RegisterAnswer } from '../model/inputs.ts'
import { outwaitMs } from './outage.ts'
import type { StoreState } from './store-state.ts'

/** Translates `hasOtherCluster` and `isRival`. */
export function nearbyIn(state: StoreState, answer: RegisterAnswer): Nearby {
  const { nearby = { dead: [], era: 0 } } = answer
  if (answer.outcome !== 'found' || !answer.isRival)
    return nearby.hasOtherCluster ? { ...nearby, lacksWrites: true } : nearby
  const { found } = state.register
  const isSame = found !== undefined && found.record?.stamp === Object(answer.record).stamp
  const formerCluster = {
    waitMs: outwaitMs(state, state.given.outageMs),
    waitedMs: isSame ? state.now - found.since : 0,
  }
  return { ...nearby, lacksWrites: true, formerCluster }
}
