import type { NodeStatus } from '@holdfast/client'
import { describeAwaited, visible } from '@holdfast/session/internal'
import { wrap } from './fit-text.ts'
import { adviceOnStore, storeLines } from './format-store.ts'
import { formatMillis, formatTable } from './table.ts'
import type { Paint } from './terminal.ts'

/** The members, the missing nodes and some advice, for people. */
export function formatStatus(status: NodeStatus, paint: Paint): string {
  const headings = ['NODE', 'ID', 'STATE', 'VOTES', 'ADDRESS', 'RELEASE']
  const table = formatTable(
    headings,
    [...memberRows(status), ...witnessRows(status), ...missingRows(status)],
    paint.bold,
  )
  const answers = (status.missing ?? []).map(({ node, answer }) => `${node}: ${answer}`)
  return [
    table,
    ...summaryOf(status).map(paint.dim),
    ...storeLines(status),
    ...answers,
    ...adviceOf(status, paint),
  ].join('\n')
}

type Rows = readonly (readonly string[])[]

function memberRows({ members: all, leader }: NodeStatus): Rows {
  return all.map(({ node, joined, id, state, silentMs, votes, address, release = '' }) => {
    const silence = silentMs === undefined ? '' : `, silent for ${formatMillis(silentMs)}`
    const lead = node === leader ? ', leads' : ''
    const stateCell = `${state}${silence}${lead}`
    return [`${node}#${joined}`, String(id), stateCell, String(votes), address, release]
  })
}

function witnessRows({ witnesses = [], leader }: NodeStatus): Rows {
  return witnesses.map(({ node, votes, address }) => [
    node,
    '',
    node === leader ? 'witness, leads' : 'witness',
    String(votes),
    address,
  ])
}

/** Missing nodes that are not in the view: voters that have left, and nodes that never joined. */
function missingRows({ members: all, missing = [] }: NodeStatus): Rows {
  return missing
    .filter(({ node }) => !all.some((member) => member.node === node))
    .map(({ node, votes, address }) => [node, '', 'away', String(votes), address])
}

function summaryOf({
  node,
  state,
  epoch,
  active,
  votes,
  release,
  store,
}: NodeStatus): readonly string[] {
  const view =
    epoch === 0 ? 'no view yet' : `view ${epoch}, ${active ? 'active' : 'not active yet'}`
  const runs = release === undefined ? '' : ` and runs release ${release}`
  const asked = `asked ${node}, which is ${state}${runs}`
  const ofVotes = votes === undefined || store ? [] : [describeVotes(votes).join('; ')]
  return [`${view}; ${asked}`, ...ofVotes]
}

function describeVotes({
  heard,
  total,
  needed,
  votersMax,
  tieBreaker,
}: NonNullable<NodeStatus['votes']>): readonly string[] {
  const most = votersMax === undefined ? [] : [`at most ${votersMax} nodes vote`]
  const ties = tieBreaker === undefined ? [] : [`ties go to ${tieBreaker}`]
  return [`${heard} of ${total} votes heard, ${needed} needed`, ...most, ...ties]
}

/** The cluster's problems, with advice; empty when it is healthy. */
export function adviceOf(status: NodeStatus, paint: Paint): readonly string[] {
  const { trouble, members: all } = status
  if (trouble !== undefined) {
    return [
      `${paint.red('Nothing is granted here:')} ${trouble.why}.`,
      `To help: ${trouble.help}.`,
      ...adviceOnImpaired(status, paint),
    ]
  }
  const drained = all.filter(({ state }) => state === 'drained')
  const resume = drained.map(
    ({ node }) =>
      `${node} is drained, and grants no new locks. To end that: holdfast resume ${node}`,
  )
  // No admin command runs until the fence command has returned, so advice about votes would not help yet.
  const { unfenced } = status
  return [
    ...adviceOnImpaired(status, paint),
    ...(unfenced ? adviceOnFence(unfenced, paint) : adviceOnVotes(status, paint)),
    ...adviceOnStore(status, paint),
    ...adviceOnSessions(status, paint),
    ...resume,
    ...all
      .filter(({ state }) => state === 'suspect')
      .map(({ node }) => paint.yellow(`${node} is silent, and will be evicted if that lasts.`)),
    ...adviceOnAccess(status, paint),
  ]
}

function adviceOnImpaired({ impaired = [], store }: NodeStatus, paint: Paint): readonly string[] {
  // A failure of the store that this node has too is reported with the store.
  const shown = impaired.filter(({ what }) => what !== 'store' || store?.failure === undefined)
  const lines = (text: string): readonly string[] => wrap(visible(text), { columns: 80 })
  return [...Map.groupBy(shown, ({ help }) => help)].flatMap(([help, all]) => [
    ...all.flatMap(({ node, why }) => lines(`${node} ${why}.`)).map((line) => paint.red(line)),
    ...lines(`To help: ${help}.`),
  ])
}

function adviceOnSessions({ awaited }: NodeStatus, paint: Paint): readonly string[] {
  if (awaited === undefined) return []
  const lines = wrap(`A recovery ${describeAwaited(awaited)}.`, { columns: 80 })
  return [
    ...lines.map((line) => paint.yellow(line)),
    'The names of lost nodes stay closed until each session fails over or times out.',
  ]
}

function adviceOnAccess({ node, accessDiffers }: NodeStatus, paint: Paint): readonly string[] {
  if (accessDiffers === undefined) return []
  return [
    paint.yellow(`The access file of ${node} differs from that of ${accessDiffers.join(' and ')}.`),
    'Give each node the same file, and see their logs for a refused one.',
  ]
}

function adviceOnFence(unfenced: readonly string[], paint: Paint): readonly string[] {
  const warning = paint.yellow(`The cluster waits for the fence to stop ${unfenced.join(' and ')}.`)
  return [
    `${warning} Until then their locks stay blocked, no node joins, and orders wait.`,
    'If this lasts for more than a few seconds, repair the fence. The log of the leader has its errors.',
  ]
}

function adviceOnVotes({ votes, missing = [] }: NodeStatus, paint: Paint): readonly string[] {
  const missingVoters = missing.filter((node) => node.votes > 0).map(({ node }) => node)
  if (missingVoters.length === 0) return []
  if (votes?.spare !== false)
    return [paint.yellow(`No answer from ${missingVoters.join(', ')}. See: holdfast members`)]
  const warning = paint.yellow('No other voter can be spared:')
  return [
    `${warning} when one more goes, nothing is granted. Start ${missingVoters.join(' or ')} again.`,
    `If it is gone for good, start a new node in its place, or take its vote: holdfast remove ${missingVoters[0]}`,
  ]
}
