import type { LedgerEntry } from '@holdfast/lock-engine/internal'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import { textOfOffer } from '@holdfast/session/internal'
import { Violation } from '../../checkers/checker.ts'
import type { Connection } from '../../client/connection.ts'
import { missingRecovery } from '../../world/conditions.ts'
import { NO_CUTS_MS } from '../../world/options.ts'
import type { Schedule } from '../script/schedule.ts'
import { inRounds, type Stage } from '../script/stage.ts'
import { withFailoverClients } from './failovers.ts'

/** The reserved id that the session failover layer uses for its own calls. */
const call = Number.MAX_SAFE_INTEGER
const LIES_PER_ROUND = 4
const FALSE_VALUE = { bytes: Uint8Array.of(9, 9, 9, 9), sequence: 2 ** 40, valid: true }

/**
 * A client with an NL lock fails over, and lies in its list of locks to reclaim. The view does not change, so
 * no tree is in recovery. The liar must get no lock and write no value, and honest clients must notice
 * nothing.
 */
export const lyingClient: Schedule = inRounds({
  name: 'lying-client',
  prepare(options) {
    const world = withFailoverClients(options)
    const workload = { ...world.workload, useValueShare: 100, holdMs: options.timing.promiseMs / 4 }
    return {
      ...world,
      workload: { ...workload, terms: { ...workload.terms, masterHere: 0 }, opened: undefined },
      tokensPerView: 2 ** 27,
      mayLose: 'nothing',
      connectionMs: NO_CUTS_MS,
    }
  },
  lengthInLeases: 1,
  round(stage) {
    const { promiseMs, random, world } = stage
    const epoch = world.newestView()?.epoch
    if (missingRecovery(world.nodes) !== undefined) return
    for (let lie = 0; lie < LIES_PER_ROUND; lie += 1) {
      const secret = `liar${world.counts.rounds}of${lie}`.padEnd(16, '_')
      const isQuiet = (): boolean => world.newestView()?.epoch === epoch
      stage.after(random.below(promiseMs / 2), () => lieOnce(stage, secret, isQuiet))
    }
  },
})

function lieOnce(stage: Stage, secret: string, isQuiet: () => boolean): void {
  const { random, world } = stage
  const { spaces, hotNames } = world.options.workload
  const resource = { space: random.pick(spaces), name: `hot-${random.below(hotNames)}` }
  const truth = { lock: 1, resource, mode: 'NL', notify: false } as const
  const { entry, isHarmless } = drawLie(stage, truth)
  const onSecond = ({ kind }: SessionEvent, second: Connection): void => {
    if (kind === 'attached') second.call({ kind: 'confirm', call, entries: 1 })
    if (kind === 'replay' && isQuiet()) {
      world.counts.lies += 1
      second.call({ kind: 'reclaim', call, entries: [entry], places: [] })
      second.call({ kind: 'reclaims-end', call })
    }
    if (kind !== 'resumed') return
    if (isHarmless) second.call({ kind: 'close', call })
    else throw new Violation('lies', `a liar has got ${entry.mode} on ${entry.resource.name}`)
  }
  const attach = { kind: 'attach', call, secret, route: 2, locks: 1, outliveMs: 0 } as const
  const ticket = textOfOffer({ secret, lasts: true })
  const terms = { noQueue: false, useValue: false, expedite: true }
  const request = { kind: 'request', call: 1, ...truth, ...terms } as const
  dial(stage, [{ kind: 'ticket', call, ticket, outliveMs: 0 }, request], (event, first) => {
    if (event.kind !== 'completion') return
    if (event.outcome === 'granted') dial(stage, [attach], onSecond)
    else first.call({ kind: 'close', call })
  })
}

/** `isHarmless`: the entry has the true mode, so the session may continue. */
function drawLie(
  { random }: Stage,
  truth: LedgerEntry,
): { readonly entry: LedgerEntry; readonly isHarmless: boolean } {
  const writer = { ...truth, mode: 'EX', token: 2n ** 60n, value: FALSE_VALUE } as const
  const unused = { ...truth.resource, name: `unused-${random.below(1_000)}` }
  const entry = random.pick<LedgerEntry>([
    writer,
    { ...writer, call: 2 },
    { ...writer, lock: 2 },
    { ...writer, lock: 2, adopted: true, persistent: true },
    { ...writer, resource: unused },
    { ...truth, call: 2, value: FALSE_VALUE },
  ])
  return { entry, isHarmless: entry.mode === truth.mode }
}

/** Opens a connection to any node, and sends a ping behind these calls. */
function dial(
  stage: Stage,
  calls: readonly SessionCall[],
  handleEvent: (event: SessionEvent, connection: Connection) => void,
): void {
  const { random, world } = stage
  const connection: Connection = world.connect(random.pick(stage.others()), 'liar', random, {
    onEvent: (event) => handleEvent(event, connection),
    onExpired: () => undefined,
    onCut: () => undefined,
  })
  for (const one of [...calls, { kind: 'ping', call, sent: 0 } as const]) connection.call(one)
}
