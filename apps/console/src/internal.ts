/** What the command shares with the console. It may change in any release. */
export { CIRCLE_MS, type Circle, findCircles, isOwn, WaitGraph } from './waits/cycles.ts'
export { runsInside } from './waits/nested-runs.ts'
export { type Path, pathFrom } from './waits/path.ts'
export { type Summary, summariesOf } from './waits/summary.ts'
export { type Survey, Surveyor } from './waits/survey.ts'
export {
  findWaits,
  HOLDERS_MAX,
  keyOf,
  keyOfSession,
  lastingIdOf,
  nameOfSession,
  type OfSession,
  type Step,
  sessionOf,
  type Wait,
} from './waits/waits.ts'
