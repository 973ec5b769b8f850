import { seedRange } from '../run/world-spec.ts'
import { type Arguments, forcedBy } from './args.ts'
import { describeRates, hasRisen, readRates, recordRates } from './rates.ts'
import { findCoverageGaps, reportLines } from './report.ts'
import { playAndTally } from './tally.ts'

/** Runs many seeds. Returns 0 when none failed, no rate has risen, and the worlds did enough work. */
export async function sweep(given: Arguments): Promise<number> {
  const { from, seeds, programs, json } = given
  // Only the usual mix of worlds has recorded rates. Elsewhere each new failure counts.
  const hasRates = given.schedule === undefined && !given.long
  const worlds = seedRange(from, seeds, forcedBy(given))
  const tally = await playAndTally(worlds, { ...given, countsAvailability: hasRates })
  const { played, failed, labels, counts, digest } = tally
  const clients = programs ? 'programs' : 'virtual'
  const [seen, recorded] = [{ worlds: played.length, labels }, readRates()[clients]]
  const risen = Object.keys(labels).filter((label) => hasRates && hasRisen(label, seen, recorded))
  const idleness = failed.length === 0 ? findCoverageGaps(counts, played.length, given) : []
  if (given.record && hasRates && failed.length === 0) recordRates(clients, seen)
  if (json) {
    const failing = played.filter(({ failures }) => failures.length > 0)
    const failures = failing.map(({ spec, failures }) => ({ ...spec, failures }))
    console.log(JSON.stringify({ ...seen, digest, counts, failures, risen, idleness }))
  } else {
    const lines = [
      ...reportLines(counts, played.length, { ...tally, programs }),
      ...(hasRates ? describeRates(seen, recorded) : Object.entries(labels).map(describeCount)),
      ...idleness.map((sentence) => `too little work: ${sentence}`),
      `${failed.length} of ${played.length} worlds failed; digest ${digest}`,
    ]
    console.log(lines.join('\n'))
  }
  return Number(failed.length + risen.length + idleness.length > 0)
}

function describeCount([label, count]: readonly [string, number]): string {
  return `${label.padEnd(22)}${count} worlds`
}
