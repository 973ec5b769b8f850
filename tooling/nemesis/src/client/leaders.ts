/** The programs of the trial `busy-leader`. Each holds a leader lock, and takes 100 short locks a second. */
import { randomUUID } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { type Lock, LockLostError } from '@holdfast/client'
import { LOCKSPACE } from '../processes/access-file.ts'
import { type ConnectionSettings, connectBy } from './connection-settings.ts'

export type LeadersOrder = 'start' | 'look' | 'stop'

export interface LeaderReport {
  readonly direct: boolean
  /** The nodes through which locks were granted. */
  readonly nodes: readonly string[]
  /** The first loss of a lock. */
  readonly loss: string | undefined
}

/** The last program is the control. */
const DIRECT: readonly boolean[] = [true, true, true, true, false]
const PAUSE_MS = 10
const HOLD_MS = 20
/** The programs begin so far apart that their pings have different phases. */
const STAGGER_MS = 100

interface Leader {
  report(): LeaderReport
  stop(): Promise<void>
}

async function lead(settings: ConnectionSettings, direct: boolean): Promise<Leader> {
  const cluster = await connectBy(settings, { direct })
  const nodes = new Set<string>()
  let loss: string | undefined
  const onError = (error: unknown): void => {
    if (LockLostError.is(error)) loss ??= error.message
  }
  const take = async (): Promise<Lock> => {
    const lock = await cluster.lockspace(LOCKSPACE).acquire(randomUUID())
    nodes.add(lock.handle.session.split('/')[0] ?? '')
    lock.signal.addEventListener('abort', () => onError(lock.signal.reason))
    return lock
  }
  const work = async (): Promise<void> => {
    const lock = await take()
    await delay(HOLD_MS)
    await lock.unlock()
  }
  await take()
  const timer = setInterval(() => work().catch(onError), PAUSE_MS)
  return {
    report: () => ({ direct, nodes: [...nodes], loss }),
    stop() {
      clearInterval(timer)
      return cluster.close()
    },
  }
}

function main(settings: ConnectionSettings): void {
  let leaders: readonly Leader[] = []
  const start = (direct: boolean, at: number): Promise<Leader> =>
    delay(at * STAGGER_MS).then(() => lead(settings, direct))
  const handleCommand = async (order: LeadersOrder): Promise<void> => {
    if (order === 'start') leaders = await Promise.all(DIRECT.map(start))
    const reports = leaders.map((one) => one.report())
    if (order === 'stop') await Promise.all(leaders.map((one) => one.stop()))
    process.send?.(reports)
  }
  process.on('message', (order: LeadersOrder) => void handleCommand(order))
}

const { NEMESIS_CLIENT: settings } = process.env
if (settings !== undefined) main(JSON.parse(settings) as ConnectionSettings)
