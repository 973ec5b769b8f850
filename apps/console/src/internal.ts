/** What the command shares with the console. It may change in any release. */
export { busiestFirst, MANY_LOCKS } from './waits/busiest.ts'
export { CIRCLE_MS, type Circle, isOwn, WaitGraph } from './waits/cycles.ts'
export { countHeld } from './waits/held.ts'
export {
  keyOf,
  keyOfSession,
  lastingIdOf,
  nameOfSession,
  type OfSession,
  sessionOf,
} from './waits/keys.ts'
export {
  asWritten,
  isAuxiliary,
  type Kind,
  kindOf,
  modeOf,
  rowNameOf,
  shownName,
  WEB_ROOT,
} from './waits/kinds.ts'
export { runsInside } from './waits/nested-runs.ts'
export { type Path, pathFrom } from './waits/path.ts'
export { readSemaphore, rowKeyOf, semaphoreOf } from './waits/semaphores.ts'
export {
  countOf,
  isMoving,
  isSlow,
  type Summary,
  summariesOf,
  summaryOf,
  usageOf,
} from './waits/summary.ts'
export { FIRST, type Survey, Surveyor } from './waits/survey.ts'
export { findWaits, HOLDERS_MAX, type Step, type Wait } from './waits/waits.ts'
