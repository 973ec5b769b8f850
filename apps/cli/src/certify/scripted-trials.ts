/** Trials against a mock agent, for races that real faults cannot hit reliably. */
import { join } from 'node:path'
import { Breach, type ObservedLock } from './observed-lock.ts'
import type { Puppet } from './puppet.ts'
import {
  type Ping,
  type Script,
  ScriptedAgent,
  type ScriptedConnection,
  TOKEN,
} from './scripted-agent.ts'
import type { Trial, TrialRun } from './trial-run.ts'

const SHORT_MS = 2_000
/** A lease so long that it never expires during a trial. */
const ENDLESS_MS = 600_000
/**
 * The protocol allows each clock 1 % of drift, and the client may use different clocks for its deadline and
 * its replies.
 */
const SLACK_MS = SHORT_MS / 50
/**
 * Repeated because a premature acknowledgement is caught only if the puppet checks its lock at that moment.
 */
const RECALLS = 5

interface Scene {
  readonly agent: ScriptedAgent
  readonly puppet: Puppet
  readonly holding: ObservedLock
  readonly connection: ScriptedConnection
}

async function meet(play: TrialRun, script: Script): Promise<Pick<Scene, 'agent' | 'puppet'>> {
  const [agent, socket] = [new ScriptedAgent(script), join(play.stage.folder, play.name)]
  play.atEnd(() => agent.close())
  await agent.listen(socket)
  return {
    agent,
    puppet: await play.puppet({ env: { ...play.stage.env, HOLDFAST_AGENT: socket } }),
  }
}

async function grant(
  play: TrialRun,
  { agent, puppet }: Pick<Scene, 'agent' | 'puppet'>,
): Promise<Scene> {
  const holding = await play.locks(puppet)
  const { connection } = agent
  if (connection === undefined) throw new Breach('the puppet wrote "granted", but sent no request')
  connection.onClosed = (at) => holding.forbidAfter(at, 'it closed the connection')
  return { agent, puppet, holding, connection }
}

async function hold(play: TrialRun, script: Script): Promise<Scene> {
  return await grant(play, await meet(play, script))
}

/** Stops answering pings. Resolves with the first unanswered one. */
async function fallSilent(play: TrialRun, { connection, holding }: Scene): Promise<Ping> {
  const last = connection.ping
  connection.isSilent = true
  await play.until('the next ping', () => {
    if (holding.end !== undefined) throw new Error(`the puppet ${holding.end} before its next ping`)
    return connection.ping !== last
  })
  return connection.ping as Ping
}

/** Resolves with the time at which the recall was acknowledged. Closing the connection counts as `heard`. */
async function answer(play: TrialRun, connection: ScriptedConnection): Promise<number> {
  const at = (): number | undefined => connection.heardAt ?? connection.closedAt
  await play.until('the line "heard"', () => at() !== undefined)
  return at() as number
}

async function silence(play: TrialRun): Promise<string> {
  const { connection, holding } = await hold(play, { trustMs: SHORT_MS })
  await play.keeps(holding, 'while each ping was answered', SHORT_MS + 250)
  connection.isSilent = true
  holding.forbidAfter(connection.leaseUntil + SLACK_MS, 'its deadline')
  const remark = await play.loses(holding)
  await play.until('the end of the connection', () => connection.closedAt !== undefined)
  return remark
}

async function latePong(play: TrialRun): Promise<string> {
  const scene = await hold(play, { trustMs: SHORT_MS })
  const { connection, holding } = scene
  const ping = await fallSilent(play, scene)
  await play.pause(SHORT_MS * 0.4)
  connection.write(connection.pong(ping, SHORT_MS))
  holding.forbidAfter(connection.leaseUntil + SLACK_MS, 'the deadline of a late pong')
  await play.keeps(holding, 'before the late pong could count', 50)
  return await play.loses(holding)
}

async function shorterPong(play: TrialRun): Promise<string> {
  const scene = await hold(play, { trustMs: ENDLESS_MS })
  const { connection, holding } = scene
  const ping = await fallSilent(play, scene)
  // Only the answer to the recall proves that the client has read the pong.
  connection.write(connection.pong(ping, SHORT_MS / 2), connection.recall())
  const limit = Math.max(await answer(play, connection), ping.at + SHORT_MS / 2)
  holding.forbidAfter(limit + SLACK_MS, 'the deadline of a shorter pong')
  return await play.loses(holding)
}

/**
 * No message wakes the client, so it passes only if it reads the clock when the puppet next checks the lock.
 */
async function lateTimer(play: TrialRun): Promise<string> {
  const { puppet, connection, holding } = await hold(play, { trustMs: SHORT_MS })
  connection.isSilent = true
  puppet.signal('SIGSTOP')
  holding.forbidAfter(connection.leaseUntil + SLACK_MS, 'its deadline')
  await play.pause(SHORT_MS + 5 * SLACK_MS)
  puppet.signal('SIGCONT')
  return await play.loses(holding)
}

async function lateGrant(play: TrialRun): Promise<undefined> {
  const { agent, puppet } = await meet(play, { trustMs: 0 })
  const holding = puppet.lock(play.name)
  holding.forbidAfter(Date.now() - 1, 'its request, although no pong gave it a lease')
  await play.until("the puppet's request", () => (agent.connection ?? holding.end) !== undefined)
  const { connection } = agent
  if (connection === undefined) throw new Error(`the puppet ${holding.end} before its request`)
  // The client may report a loss or a failure, or ask again on a new connection.
  await play.until('the answer "lost"', () => (holding.end ?? connection.closedAt) !== undefined)
  await play.pause(200)
}

async function recall(play: TrialRun): Promise<undefined> {
  const cast = await meet(play, { trustMs: ENDLESS_MS })
  for (let round = 0; round < RECALLS && cast.puppet.end === undefined; round += 1) {
    const { connection, holding } = await grant(play, cast)
    connection.write(connection.recall())
    await answer(play, connection)
    await play.keeps(holding, 'after a recall that took nothing')
    connection.write(
      { kind: 'lost', lock: connection.lock, reason: 'revoked' },
      connection.recall(),
    )
    holding.forbidAfter(await answer(play, connection), 'it answered the recall')
    await play.loses(holding)
  }
}

async function end(
  play: TrialRun,
  how: (connection: ScriptedConnection) => void,
): Promise<undefined> {
  const { connection, holding } = await hold(play, { trustMs: ENDLESS_MS })
  connection.isSilent = true
  how(connection)
  await play.loses(holding)
}

/** The client must still parse every message that the script has extended or fragmented. */
async function understand(play: TrialRun, script: Omit<Script, 'trustMs'>): Promise<undefined> {
  const { puppet, connection, holding } = await hold(play, { ...script, trustMs: ENDLESS_MS })
  if ((holding.token ?? TOKEN) !== TOKEN)
    throw new Breach(`the agent gave the token ${TOKEN}, and the puppet wrote ${holding.token}`)
  connection.write(connection.recall())
  await answer(play, connection)
  await play.keeps(holding, 'after such lines', 500)
  await play.unlocks(puppet, holding)
}

/** Decoy fields that mislead a client that searches the line instead of parsing it. */
const UNKNOWN_FIELDS = {
  note: 'é€🔒 \\ "kind":"closed", "trustMs":0, "call":0 }\n',
  kindOf: 'closed',
  locks: 2 ** 53 - 1,
  isSent: false,
  nothing: null,
}

const withUnknownFields: NonNullable<Script['dress']> = ({ kind, ...fields }) => [
  { ...fields, kind: 'lost-and-found', trustMs: 0 },
  { ...UNKNOWN_FIELDS, ...fields, kind, tokenAge: '1' },
]

function trial(name: string, about: string, play: Trial['play']): Trial {
  return { name, about, lane: 'script', play }
}

export const SCRIPTED_TRIALS: readonly Trial[] = [
  trial('deadline', 'pings, and gives up at its deadline', silence),
  trial('late-pong', 'counts a late pong from the sending of its ping', latePong),
  trial('shorter-pong', 'lets a shorter pong shorten its deadline', shorterPong),
  trial('late-timer', 'reads the clock when it is asked about a lock', lateTimer),
  trial('late-grant', 'uses no grant that comes after its deadline', lateGrant),
  trial('recall', 'marks a lock as lost before it answers "heard"', recall),
  trial('closed', 'gives up at the line "closed"', (play) =>
    end(play, (connection) => connection.write({ kind: 'closed', reason: 'revoked' })),
  ),
  trial('hang-up', 'gives up at the end of the connection', (play) =>
    end(play, (connection) => connection.hangUp()),
  ),
  trial('unknown', 'ignores kinds and fields that it does not know', (play) =>
    understand(play, { dress: withUnknownFields }),
  ),
  trial('pieces', 'reads lines that arrive in pieces', (play) =>
    understand(play, { inPieces: true, dress: (line) => [{ ...line, detail: 'é€🔒é€🔒' }] }),
  ),
]
