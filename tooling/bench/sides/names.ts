/**
 * Runs the names benchmark in a separate heap. Arguments: the duration in ms, and the maximum number of
 * names.
 */
import { measureNames } from '../measure/names.ts'
import { report } from './this-side.ts'

const [forMs = 0, most = 0] = process.argv.slice(2).map(Number)
report(JSON.stringify(measureNames(forMs, [1_000, Math.min(100_000, most / 5), most])))
