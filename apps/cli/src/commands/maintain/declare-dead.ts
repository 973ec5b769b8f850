/** `holdfast declare-dead`: ends the wait for members of a cluster on a store that will never act again. */
import { setTimeout as delay } from 'node:timers/promises'
import { createPortOpener } from '@holdfast/client'
import { MEMBERS } from '@holdfast/client/internal'
import type { ClientSettings } from '@holdfast/driver/internal'
import type { FullRecord, StoreOperator, Suspect } from '@holdfast/node/internal/daemon'
import { messageOf } from '@holdfast/primitives/internal'
import { checkTransport } from '../../access/address.ts'
import { onStore, operatorAt, withdrawKey } from '../../access/by-store.ts'
import { confirm } from '../../io/confirm.ts'
import { EXIT, ExitError, usageError } from '../../io/exit-code.ts'
import type { Terminal } from '../../io/terminal.ts'

const POLL_MS = 250
const ANSWER_MS = 2_000
const ALL =
  'No member is left. This includes any node that had joined in writes which a failover of the store has lost.'
const RISK =
  'If one of them still runs, it keeps its locks while others get them too: two holders. A paused or unreachable machine is not dead. Power it off first.'

export interface DeclareOptions {
  readonly store: string
  readonly cluster: string
  readonly ca: string | undefined
  readonly transport?: ClientSettings['transport']
  /** Names, each with or without its incarnation. None: all that the cluster waits for. */
  readonly names: readonly string[]
  readonly yes: boolean
}

/** Resolves with the exit code. */
export async function declareDead(options: DeclareOptions, terminal: Terminal): Promise<number> {
  if (options.transport) await checkTransport({ transport: options.transport })
  const operator = await operatorAt(options.store, options.cluster)
  try {
    return await declareOn(operator, options, terminal)
  } finally {
    await withdrawKey(operator)
  }
}

async function declareOn(
  operator: StoreOperator,
  { cluster, ca, transport, names, yes }: DeclareOptions,
  terminal: Terminal,
): Promise<number> {
  const { record, timeline, isWritten } = await watchRecord(operator)
  const { members, awaited } = operator.processesOf(record)
  // Members that write evict the dead among them within seconds.
  const silent = isWritten ? awaited : [...members, ...awaited]
  const chosen = choose(names, silent, members)
  const hasFailedOver = (record.view.store?.timeline ?? timeline) !== timeline
  const isAll = !isWritten && chosen.length === silent.length
  if (chosen.length === 0 && !(isAll && hasFailedOver)) {
    terminal.tell(`The cluster ${cluster} waits for nobody. Nothing was changed.`, { dead: [] })
    return EXIT.ok
  }
  await refuseLiving(chosen, { cluster, ca, transport })
  const dead = chosen.map(({ node, incarnation }) => ({ node, incarnation }))
  const plan = [
    `This declares dead, in the cluster ${cluster} on ${operator.store.description}:`,
    ...chosen.map((one) => `  ${labelOf(one)}${one.address ? ` at ${one.address}` : ''}`),
    ...(isAll ? [ALL] : []),
    RISK,
  ]
  terminal.tell(plan, { event: 'plan', cluster, dead, isAll })
  if (!yes) await confirm(terminal)
  await onStore(operator, async (signal) => {
    // The question may have been open for long.
    const latest = await operator.read(signal)
    const isBack = latest.view.members.some((one) => dead.some(isSame(one)))
    if (isBack && latest.stamp !== record.stamp)
      throw new Error('a member has written meanwhile, so nothing was changed: look again')
    await operator.declareDead({ record, dead, all: isAll ? { timeline } : undefined }, signal)
  })
  const next = 'Running and new nodes take over once the leases of their clients have run out.'
  terminal.tell(`Declared dead. ${next}`, { dead, isAll })
  return EXIT.ok
}

interface Watched {
  readonly record: FullRecord
  readonly timeline: string | undefined
  readonly isWritten: boolean
}

/** Watches until it is plain whether members write, and for whom they wait. */
function watchRecord(operator: StoreOperator): Promise<Watched> {
  const watch = async (signal: AbortSignal): Promise<Watched> => {
    const first = await operator.read(signal)
    await operator.listKey(true, signal)
    const until = performance.now() + operator.silenceMs(first)
    const timeline = await operator.timeline(signal)
    let record = first
    const isPlain = (): boolean =>
      record.stamp !== first.stamp && operator.processesOf(record).awaited.length > 0
    while (!isPlain() && performance.now() < until) {
      await delay(POLL_MS)
      record = await operator.read(signal)
    }
    return { record, timeline, isWritten: record.stamp !== first.stamp }
  }
  return onStore(operator, watch, 20_000)
}

const labelOf = ({ node, incarnation }: Suspect): string => `${node}/${incarnation}`
const isSame = (one: Pick<Suspect, 'incarnation'>) => (other: typeof one) =>
  one.incarnation === other.incarnation

function choose(
  names: readonly string[],
  silent: readonly Suspect[],
  members: readonly Suspect[],
): readonly Suspect[] {
  const isCalled = (one: Suspect, name: string): boolean => [one.node, labelOf(one)].includes(name)
  const wrong = names.find((name) => !silent.some((one) => isCalled(one, name)))
  if (wrong === undefined)
    return silent.filter((one) => names.length === 0 || names.some((name) => isCalled(one, name)))
  if (members.some((one) => isCalled(one, wrong)))
    throw alive(`${wrong} is in a view whose members write to the store`)
  const list = silent.map(labelOf).join(', ') || 'nobody'
  throw usageError(`the cluster does not wait for ${JSON.stringify(wrong)}: it waits for ${list}`)
}

type Dialing = Pick<DeclareOptions, 'cluster' | 'ca' | 'transport'>

async function refuseLiving(suspects: readonly Suspect[], dialing: Dialing): Promise<void> {
  const lives = async (one: Suspect): Promise<boolean> => {
    if (one.address === undefined) return false
    if (one.pair !== undefined) return await answers(one.address, one.pair, dialing)
    const why = `the store has no key of ${labelOf(one)}, so this command cannot ask whether it lives`
    throw new ExitError(`${why}: let the nodes wait for it`, { exitCode: EXIT.unavailable })
  }
  const signs = await Promise.all(suspects.map(lives))
  const living = suspects.filter((_, at) => signs[at])
  if (living.length === 0) return
  throw alive(living.map((one) => `${labelOf(one)} answers at ${one.address}`).join(', and '))
}

/** Only the process with the matching private key knows the credentials, even if it cannot read the store. */
async function answers(
  address: string,
  pair: NonNullable<Suspect['pair']>,
  { cluster, ca, transport }: Dialing,
): Promise<boolean> {
  const members = { [MEMBERS]: async () => [{ node: '', address, pair }] }
  const open = createPortOpener([], {
    cluster,
    patienceMs: 0,
    ...(ca && { tls: { ca } }),
    ...(transport && { transport }),
    ...members,
  })
  try {
    const port = await open(AbortSignal.timeout(ANSWER_MS))
    port.close('the member lives')
    return true
  } catch (error) {
    // Without a dial, a living member would pass for a silent one.
    if (/give its transport/.test(messageOf(error)))
      throw usageError(`${address} is an address of a custom transport: give --transport`)
    return /key of the dialer|clients are connected/.test(messageOf(error))
  }
}

function alive(sign: string): ExitError {
  const advice = 'Nothing was changed. Stop what still runs, or name only the dead.'
  return new ExitError(`${sign}. ${advice}`, { exitCode: EXIT.busy })
}
