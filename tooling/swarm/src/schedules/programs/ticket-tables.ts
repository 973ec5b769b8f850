/** Faults that hit the table of tickets and the record differently. These scripts need `--programs`. */
import type { AttachmentVersion } from '@holdfast/membership/internal'
import { Violation } from '../../checkers/checker.ts'
import type { RequestFaults } from '../../world/store/sim-store.ts'
import { NO_TABLE } from '../../world/store/sim-table.ts'
import type { Schedule } from '../script/schedule.ts'
import { inRounds, type Stage } from '../script/stage.ts'
import { OUTAGE, stagedOnStore } from '../store/store-worlds.ts'

function hitTable(stage: Stage, draw: () => RequestFaults): void {
  stage.atEnd(stage.world.store.install((_, { table }) => table && draw()))
}

function crashAll(stage: Stage): void {
  for (const node of stage.others()) node.crash()
}

function precedes(a: AttachmentVersion | undefined, b: typeof a): boolean {
  return a !== undefined && b !== undefined && (a.era - b.era || a.serial - b.serial) < 0
}

/** For a round in which the store loses nothing (I1). */
export function forbidOlderVersions(stage: Stage): void {
  const { store } = stage.world
  const watch = store.install((node, { swap, table }) => {
    const head = store.table.stateAt().record
    const lowersRecord =
      swap?.expected === store.record?.stamp &&
      precedes(swap?.next.attachment, store.record?.attachment)
    const lowersTable =
      table?.kind === 'swap' &&
      head !== undefined &&
      table.expected === head.stamp &&
      precedes(JSON.parse(table.next.text).fence, JSON.parse(head.text).fence)
    if (lowersRecord || lowersTable)
      throw new Violation('register', `${node} writes older tickets over newer ones`)
    return undefined
  })
  stage.atEnd(watch)
}

const WRITE_LIMIT = { bytesPerSecond: 16_384, burstBytes: 4_096 }

/** The table fails for longer than the outage time, and the record does not. That costs no lock and no ticket. */
const inFaults = inRounds({
  name: 'ticket-table-fails',
  prepare: (options) => ({
    ...stagedOnStore(options, 1 + (options.seed % 3)),
    mayLose: 'no lock',
    reservations: 'kept',
  }),
  lengthInLeases: OUTAGE + 3,
  round(stage) {
    const { promiseMs: ms, random } = stage
    const all: RequestFaults[] = [
      {},
      { fails: 'loudly' },
      { fails: 'silently' },
      { isRefused: true },
      { losesAnswer: true },
      { lateMs: ms },
      { repeatMs: ms },
      { staleMs: ms },
    ]
    const some = [random.pick(all), random.pick(all)]
    stage.after(random.pick([0, ms]), () => hitTable(stage, () => random.pick(some)))
  },
})

/** Calls wait for the write limit (I6), and no keepalive write carries an item. */
const withLimit = inRounds({
  name: 'ticket-table-limited',
  prepare: (options) => ({
    ...stagedOnStore(options, 2, 0, { writeLimit: WRITE_LIMIT }),
    mayLose: 'no lock',
    reservations: 'kept',
  }),
  lengthInLeases: 6,
  round(stage) {
    const { store, simulation } = stage.world
    let [debt, at] = [0, simulation.now]
    const watch = store.install((_, { swap, table }) => {
      if (
        store.record?.attachment?.table === 'required' &&
        swap?.next.attachment?.items.length &&
        swap.expected === store.record.stamp
      )
        throw new Violation('register', 'a write of the record carries tickets')
      if (table?.kind !== 'swap') return undefined
      debt = Math.max(0, debt - ((simulation.now - at) * WRITE_LIMIT.bytesPerSecond) / 1_000)
      at = simulation.now
      if (debt > 2 * WRITE_LIMIT.burstBytes)
        throw new Violation('register', 'the writes of tickets exceed the limit of the store')
      for (const { text } of [table.next, ...table.rows]) debt += text.length
      return undefined
    })
    stage.atEnd(watch)
  },
})

/** The members repair the record on a standby, and die before they repair its table (I3). */
const lagsBehind = inRounds({
  name: 'ticket-table-lags',
  logsFaults: true,
  prepare: (options) => ({
    ...stagedOnStore(options, 2, 0, { hasTimeline: true }),
    reservations: 'may be lost',
  }),
  lengthInLeases: 6,
  round(stage) {
    const {
      world: { store },
      promiseMs,
    } = stage
    stage.after(2 * promiseMs, () => {
      const failOver = store.lag()
      stage.after(promiseMs, () => {
        hitTable(stage, () => ({ fails: 'loudly' }))
        stage.world.faultLog.add({ kind: 'severe' }, 0)
        failOver()
        stage.when(
          () => store.record?.view.store?.timeline === store.timeline,
          () => crashAll(stage),
        )
      })
    })
  },
})

/** The table is deleted, restored or failed over. The leader repairs it (I5), so that it outlasts a crash of all. */
const isRepaired = inRounds({
  name: 'ticket-table-repaired',
  logsFaults: true,
  prepare: (options) => ({
    ...stagedOnStore(options, 2, 0, { hasTimeline: true }),
    reservations: 'kept',
  }),
  lengthInLeases: 6,
  round(stage) {
    const {
      world: { store },
      promiseMs,
      random,
    } = stage
    stage.after(promiseMs, () => {
      const backup = random.pick([store.table.stateAt(), NO_TABLE])
      const isWhole = (): boolean => {
        const state = store.table.stateAt()
        const { fence, complete } = JSON.parse(state.record?.text ?? '{}')
        return state !== backup && !precedes(complete, fence)
      }
      const restore = (): void => {
        store.table.put(backup)
        stage.when(isWhole, () => crashAll(stage))
      }
      stage.after(promiseMs, () => stage.world.faultLog.add({ kind: 'severe' }, 0))
      stage.after(promiseMs, random.pick([store.lag(), restore, restore]))
    })
    stage.after(5 * promiseMs, () => crashAll(stage))
  },
})

export const withTables: readonly Schedule[] = [inFaults, withLimit, lagsBehind, isRepaired]
