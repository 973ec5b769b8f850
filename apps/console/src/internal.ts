/** What the command shares with the console. It may change in any release. */
export { isOwn, WaitGraph } from './waits/circles.ts'
export { type Path, pathFrom } from './waits/path.ts'
export { type Summary, summariesOf } from './waits/summary.ts'
export { type Survey, Surveyor } from './waits/survey.ts'
export { HOLDERS_MAX, keyOf } from './waits/waits.ts'
