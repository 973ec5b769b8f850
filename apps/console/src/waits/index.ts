/** Who waits for whom, from the locks of the contended resources. The command and the page share this. */
export type { Circle } from './circles.ts'
export { CIRCLE_MS, findCircles } from './circles.ts'
export { runsInside } from './runs.ts'
export type { OfSession, Step, Wait } from './waits.ts'
export { findWaits, keyOfSession, lastingIdOf, nameOfSession, sessionOf } from './waits.ts'
