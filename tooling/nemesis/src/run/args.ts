import { parseArgs } from 'node:util'
import { menu } from '../faults/menu.ts'

export interface Arguments {
  /** For how long the run plays faults, ms; `undefined`: each fault once. */
  readonly forMs: number | undefined
  /** The names of the faults to choose from. */
  readonly faults: readonly string[]
  readonly seed: number
  readonly nodes: number
  readonly plant: 'deaf-client' | undefined
  readonly json: boolean
  readonly list: boolean
}

export const usage = `pnpm nemesis                             each fault once, one after the other
pnpm nemesis --for 30m                   faults by chance, for half an hour
             --faults kill,halves        only these
             --nodes 3                   the size of the cluster (default 5)
             --seed 7                    another order, and other victims
             --json                      the outcome as one object
             --plant deaf-client         clients that ignore a lost lock: the run must be red
pnpm nemesis --list                      all faults`

const unitsMs = { s: 1_000, m: 60_000, h: 3_600_000 } as const

export function readArguments(argv: readonly string[]): Arguments | { readonly error: string } {
  try {
    const { values } = parseArgs({
      args: argv.filter((argument) => argument !== '--'),
      options: {
        for: { type: 'string' },
        faults: { type: 'string' },
        seed: { type: 'string', default: '1' },
        nodes: { type: 'string', default: '5' },
        plant: { type: 'string' },
        json: { type: 'boolean', default: false },
        list: { type: 'boolean', default: false },
      },
    })
    return {
      forMs: values.for === undefined ? undefined : readDuration(values.for),
      faults: readFaults(values.faults),
      seed: readNumber('--seed', values.seed, 1),
      nodes: readNumber('--nodes', values.nodes, 3),
      plant: readPlant(values.plant),
      json: values.json,
      list: values.list,
    }
  } catch (error) {
    return { error: error instanceof Error ? error.message : String(error) }
  }
}

function readDuration(text: string): number {
  const [, amount, unit] = /^(\d+)([smh])$/.exec(text) ?? []
  if (amount === undefined)
    throw new RangeError(`--for takes a time such as 60s or 30m, not "${text}"`)
  return Number(amount) * unitsMs[unit as keyof typeof unitsMs]
}

function readFaults(text: string | undefined): readonly string[] {
  const known = menu.map(({ name }) => name)
  const names = text?.split(',') ?? known
  const unknown = names.filter((name) => !known.includes(name))
  if (unknown.length === 0) return names
  throw new RangeError(`no fault is called ${unknown.join(', ')}; there are ${known.join(', ')}`)
}

function readNumber(option: string, text: string, least: number): number {
  const value = Number(text)
  if (Number.isSafeInteger(value) && value >= least) return value
  throw new RangeError(`${option} takes a whole number from ${least} up, not "${text}"`)
}

function readPlant(text: string | undefined): 'deaf-client' | undefined {
  if (text === undefined || text === 'deaf-client') return text
  throw new RangeError(`--plant takes deaf-client, not "${text}"`)
}
