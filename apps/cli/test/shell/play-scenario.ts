/** Plays a scenario whose `#!` remarks change the cluster. `scenarios/README.md` of the lock engine lists them. */
import { globSync, readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Cluster } from '@holdfast/client'
import { expect, vi } from 'vitest'
import { openCluster } from '../../src/access/open-cluster.ts'
import type { ShellState } from '../../src/shell/shell-state.ts'
import { launchPlayCluster } from '../support/play-cluster.ts'
import { runLines } from './run-lines.ts'

type PlayCluster = Awaited<ReturnType<typeof launchPlayCluster>>

export interface Scenario {
  readonly file: string
  readonly lines: readonly string[]
}

const SIGNALS = { kill: 'SIGKILL', freeze: 'SIGSTOP', leave: 'SIGTERM' } as const

/** Plays the scenario on a cluster of its own. Without `#! nodes`, each session has a node. */
export async function playAlone(scenario: Scenario): Promise<void> {
  const text = scenario.lines.join('\n')
  const sessions = /^session (\S+)/m.exec(text)?.[1]?.split(',') ?? []
  const founders = Number(/^#! nodes (\d)/m.exec(text)?.[1] ?? Math.max(3, sessions.length))
  // The cluster has room for one node that joins later.
  await using cluster = await launchPlayCluster({ nodes: founders + 2, founders })
  await playScenario(cluster, scenario, 'test')
}

/** Throws unless the real nodes show exactly the events and the locks of the scenario. */
export async function playScenario(cluster: PlayCluster, scenario: Scenario, space?: string) {
  const { file, lines } = scenario
  let compared = 0
  async function* direct(line: string, world: ShellState): AsyncIterable<string> {
    const [, verb, words = ''] = /^#! (\w+) ?(.*)/.exec(line) ?? []
    if (verb === undefined) yield line
    else yield* carryOut(cluster, world, [verb, ...words.split(' ')])
    // The shell asks for no further line after a line has failed.
    if (line.startsWith(' ')) compared += 1
  }
  const ran = await runLines(cluster.access, lines, { file, direct, space })
  if (ran.code !== 0) throw new Error(ran.complaints)
  expect(compared, file).toBeGreaterThan(0)
}

/** Carries a remark out, and yields a line for each event that only real sessions have. */
async function* carryOut(
  cluster: PlayCluster,
  world: ShellState,
  [verb, ...words]: readonly string[],
) {
  const [word = '', name = ''] = words
  const node = world.sessions.get(word)?.raw.opened.node ?? word
  const ask = <Answer>(question: (one: Cluster) => Promise<Answer>, timeout = 30_000) => {
    const attempt = async (): Promise<Answer> => {
      const addresses = cluster.members.map(cluster.addressOf)
      await using one = await openCluster({ ...cluster.access, addresses })
      return await question(one)
    }
    return vi.waitFor(attempt, { timeout, interval: 500 })
  }
  if (verb === 'kill' || verb === 'freeze' || verb === 'leave') {
    const last = lastEventsAt(node, world, verb === 'leave')
    cluster.nodes.get(node)?.kill(SIGNALS[verb])
    cluster.members = cluster.members.filter((member) => member !== node)
    if (verb !== 'freeze') await cluster.nodes.get(node)?.gone
    await cluster.gathered(cluster.members)
    await cluster.endNode(node, 'SIGKILL')
    yield* last.map((event) => `expect ${event} within=30s`)
  } else if (verb === 'start') {
    cluster.members = [...cluster.members, cluster.startNode(node).name]
    await cluster.gathered(cluster.members)
    // A new member gets its share of the names one view later.
    await ask(async (one) => {
      const { members, epoch } = await one.status()
      expect(members.map(({ joined }) => joined)).not.toContain(epoch)
    })
    await cluster.gathered(cluster.members)
  } else if (verb === 'drain' || verb === 'resume' || verb === 'renew') {
    // Another limit for the voters makes a new view, and changes nothing else.
    const limit = async (one: Cluster) => ((await one.status()).votes?.votersMax === 7 ? 6 : 7)
    await ask(async (one) => one.order(node ? `${verb} ${node}` : `voters ${await limit(one)}`))
    await cluster.gathered(cluster.members)
  } else if (verb === 'move') {
    // A tree moves to its busiest user. These locks hinder nobody.
    const uses = Array.from({ length: 20 }, (_, at) => `request u${at} ${name} NL expedite`)
    await ask(async (one) => {
      await runLines(cluster.access, [`session u ${node}`, ...uses], { space: world.space })
      const masters = (await locksIn(one, world, name)).map((lock) => lock.split(':')[0])
      expect(new Set(masters), `the master of ${name}`).toEqual(new Set([node]))
    }, 120_000)
  } else if (verb === 'locks') {
    await ask(async (one) => expect((await locksIn(one, world)).join(' ')).toBe(words.join(' ')))
  }
}

/** The locks of the scenario in the words of `#! locks`. */
async function locksIn(
  one: Cluster,
  { space }: ShellState,
  name?: string,
): Promise<readonly string[]> {
  const filter = name === undefined ? {} : { resource: { space, name } }
  const onPartial = () => expect.unreachable('a recovery is under way')
  const locks: string[] = []
  for await (const lock of one.locks({ filter, onPartial })) {
    const { resource, master, node, granted, wanted } = lock
    if (resource.space === space) locks.push([master, node, granted, wanted].join(':'))
  }
  return locks.sort()
}

/** A simulated session ends with its node. A real session lives on in the shell, and hears that its locks are lost. */
function lastEventsAt(
  node: string,
  { sessions }: ShellState,
  isLeaving: boolean,
): readonly string[] {
  return [...sessions.values()]
    .filter(({ raw }) => raw.ended === undefined && raw.opened.node === node)
    .flatMap(({ label, locks }) => [
      ...(isLeaving ? [`${label}: leaving`] : []),
      ...[...locks.values()].flatMap((lock) =>
        Array(lock.pending.size + (lock.mode === undefined ? 0 : 1)).fill(`${lock.label} lost`),
      ),
      `${label}: closed`,
    ])
}

function read(pattern: string) {
  const paths = globSync(fileURLToPath(new URL(pattern, import.meta.url)))
  return paths.map((path) => ({
    file: basename(path),
    lines: readFileSync(path, 'utf8').split('\n'),
  }))
}

export const scenarioFolder = '../../../../packages/lock-engine/scenarios'
export const scenarios = [...read(`${scenarioFolder}/*.hold`), ...read('../../examples/*.hold')]

export const has = ({ lines }: Scenario, form: RegExp): boolean =>
  lines.some((line) => form.test(line))
/** The scenarios that leave the members of the cluster as they are. */
export const usual = scenarios.filter((one) => !has(one, /^#! (kill |live on demand$)/))
