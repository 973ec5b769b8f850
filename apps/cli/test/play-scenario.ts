/** Plays a scenario whose `#!` remarks stop and start nodes. `scenarios/README.md` of the lock engine says what they mean here. */
import { launchPlayCluster } from './play-cluster.ts'
import { type Ran, runLines } from './run-lines.ts'

/** What a remark does to a node. The script gets a remark `#! do VERB NODE` for each. */
interface Deed {
  readonly verb: 'halt' | 'leave' | 'boot'
  readonly node: string
}

/** The scenario gets a cluster of its own, because a cluster gives less work to a node that has died before. */
export async function playScenario(file: string, lines: readonly string[]): Promise<Ran> {
  const places = new Map<string, string>()
  const script = lines.flatMap((line, at) => {
    const [, sessions, node] = /^session (\S+) ?(n\d)?$/.exec(line) ?? []
    if (sessions !== undefined) {
      return sessions.split(',').map((session, place) => {
        places.set(session, node ?? `n${place + 1}`)
        return `session ${session} ${places.get(session)}`
      })
    }
    const deeds = deedsOf(line, places)
    const last = deeds.flatMap((deed) => lastEventsOf(deed, places, lines.slice(0, at)))
    return [...deeds.map(({ verb, node }) => `#! do ${verb} ${node}`), line, ...last]
  })
  const nodes = nodesFor(script)
  await using cluster = await launchPlayCluster({ nodes, flags: ['--voters-max', `${nodes}`] })
  const running = new Set(cluster.nodes.keys())
  const onLine = async (line: string): Promise<void> => {
    if (/^#! (kill|view|change)/.test(line)) await cluster.gathered([...running])
    const [, verb, name = ''] = /^#! do (\w+) (\w+)$/.exec(line) ?? []
    // All nodes are first voters. So one that boots later in the scenario has to leave before that.
    if (running.delete(name)) await cluster.endNode(name, verb === 'halt' ? 'SIGKILL' : 'SIGTERM')
    if (verb === 'boot') running.add(cluster.startNode(name).name)
  }
  return await runLines(cluster.access, script, { file, onLine })
}

function deedsOf(line: string, places: ReadonlyMap<string, string>): readonly Deed[] {
  const [, verb, word = ''] = /^#! (\w+) (\w+)/.exec(line) ?? []
  if (verb === 'kill') return [{ verb: 'halt', node: places.get(word) ?? '' }]
  if (verb === 'halt' || verb === 'boot') return [{ verb, node: `n${word}` }]
  const leaving = /^#! .* leaving=(\S+)/.exec(line)?.[1]?.split(',') ?? []
  return leaving.map((number) => ({ verb: 'leave', node: `n${number}` }))
}

/**
 * A simulated session ends with its node. A real session lives on in the shell, and hears that its locks are lost.
 * Takes the sessions of that node out of `places`.
 */
function lastEventsOf(
  { verb, node }: Deed,
  places: Map<string, string>,
  before: readonly string[],
): readonly string[] {
  const sessions = [...places.keys()].filter((session) => places.get(session) === node)
  return sessions.flatMap((session) => {
    places.delete(session)
    if (before.some((line) => line.startsWith(`${session}: close`))) return []
    const locks = before.flatMap((line) => {
      const [, owner, lock] = /^(\w+): (?:request|adopt) (\w+)/.exec(line) ?? []
      return owner === session && !before.includes(`  ${lock} unlocked`) ? [lock] : []
    })
    return [
      ...(verb === 'halt' ? [] : [`expect ${session}: leaving`]),
      ...locks.map((lock) => `expect ${lock} lost`),
      `expect ${session}: closed`,
    ]
  })
}

/** The cluster has each node that the script names, and so many that a majority always runs. */
function nodesFor(script: readonly string[]): number {
  const text = script.join('\n')
  const named = [...text.matchAll(/^(?:session|#! do) \w+ n(\d)$/gm)].map(([, id]) => Number(id))
  const stopped = new Set(text.match(/(?<=^#! do \w+ )n\d$/gm))
  return Math.max(3, ...named, 2 * stopped.size + 1)
}
