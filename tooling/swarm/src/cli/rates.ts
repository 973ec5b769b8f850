/** How many random worlds had each kind of failure when that was last recorded. A clear rise fails a run. */
import { readFileSync, writeFileSync } from 'node:fs'

export interface Rates {
  readonly worlds: number
  /** For each label of a failure, how many of the worlds had it. */
  readonly labels: Readonly<Record<string, number>>
}

type Clients = 'virtual' | 'programs'

const FILE = new URL('../../rates.json', import.meta.url)
/** If a rate has not changed, chance fails at most this share of all runs. */
const SIGNIFICANCE = 0.001

export function readRates(): Record<Clients, Rates> {
  return JSON.parse(readFileSync(FILE, 'utf8'))
}

export function recordRates(clients: Clients, rates: Rates): void {
  writeFileSync(FILE, `${JSON.stringify({ ...readRates(), [clients]: rates }, undefined, 2)}\n`)
}

/**
 * A one-sided exact binomial test. At one rate, each failure of the two samples falls into the new one with the
 * probability of that sample's share of all worlds.
 */
export function hasRisen(label: string, seen: Rates, recorded: Rates): boolean {
  const count = seen.labels[label] ?? 0
  const all = count + (recorded.labels[label] ?? 0)
  const share = seen.worlds / (seen.worlds + recorded.worlds)
  // In logarithms, because the first terms of a large sample are too small for a number.
  let logOfTerm = all * Math.log(1 - share)
  let chanceOfFewer = 0
  for (let fewer = 0; fewer < count; fewer += 1) {
    chanceOfFewer += Math.exp(logOfTerm)
    logOfTerm += Math.log(((all - fewer) / (fewer + 1)) * (share / (1 - share)))
  }
  return 1 - chanceOfFewer < SIGNIFICANCE
}

export function describeRates(seen: Rates, recorded: Rates): readonly string[] {
  const labels = ['lost-lock', 'failed-call', 'slow-recovery']
  const all = new Set(labels.concat(Object.keys({ ...recorded.labels, ...seen.labels })))
  const rate = (label: string, { labels, worlds }: Rates): string =>
    `${labels[label] ?? 0} of ${worlds}`
  return [...all].map((label) => {
    const verdict = hasRisen(label, seen, recorded) ? ': a rise' : ''
    return `${label.padEnd(22)}${rate(label, seen)} worlds; recorded ${rate(label, recorded)}${verdict}`
  })
}
