/** Trials against a mock agent, for races that real faults cannot hit reliably. */
import { join } from 'node:path'
import { Breach, type Holding } from './holding.ts'
import type { Play, Trial } from './play.ts'
import type { Puppet } from './puppet.ts'
import { type Ping, type Script, ScriptedAgent, type Talk, TOKEN } from './scripted-agent.ts'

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
  readonly holding: Holding
  readonly talk: Talk
}

async function meet(play: Play, script: Script): Promise<Pick<Scene, 'agent' | 'puppet'>> {
  const [agent, socket] = [new ScriptedAgent(script), join(play.stage.folder, play.name)]
  play.atEnd(() => agent.close())
  await agent.listen(socket)
  return {
    agent,
    puppet: await play.puppet({ env: { ...play.stage.env, HOLDFAST_AGENT: socket } }),
  }
}

async function grant(
  play: Play,
  { agent, puppet }: Pick<Scene, 'agent' | 'puppet'>,
): Promise<Scene> {
  const holding = await play.locks(puppet)
  const { talk } = agent
  if (talk === undefined) throw new Breach('the puppet wrote "granted", but sent no request')
  talk.onClosed = (at) => holding.forbidAfter(at, 'it closed the connection')
  return { agent, puppet, holding, talk }
}

async function hold(play: Play, script: Script): Promise<Scene> {
  return await grant(play, await meet(play, script))
}

/** Stops answering pings. Resolves with the first unanswered one. */
async function fallSilent(play: Play, { talk, holding }: Scene): Promise<Ping> {
  const last = talk.ping
  talk.isSilent = true
  await play.until('the next ping', () => {
    if (holding.end !== undefined) throw new Error(`the puppet ${holding.end} before its next ping`)
    return talk.ping !== last
  })
  return talk.ping as Ping
}

/** Resolves with the time at which the recall was acknowledged. Closing the connection counts as `heard`. */
async function answer(play: Play, talk: Talk): Promise<number> {
  const at = (): number | undefined => talk.heardAt ?? talk.closedAt
  await play.until('the line "heard"', () => at() !== undefined)
  return at() as number
}

async function silence(play: Play): Promise<string> {
  const { talk, holding } = await hold(play, { trustMs: SHORT_MS })
  await play.keeps(holding, 'while each ping was answered', SHORT_MS + 250)
  talk.isSilent = true
  holding.forbidAfter(talk.promisedUntil + SLACK_MS, 'its deadline')
  const remark = await play.loses(holding)
  await play.until('the end of the connection', () => talk.closedAt !== undefined)
  return remark
}

async function latePong(play: Play): Promise<string> {
  const scene = await hold(play, { trustMs: SHORT_MS })
  const { talk, holding } = scene
  const ping = await fallSilent(play, scene)
  await play.pause(SHORT_MS * 0.4)
  talk.write(talk.pong(ping, SHORT_MS))
  holding.forbidAfter(talk.promisedUntil + SLACK_MS, 'the deadline of a late pong')
  await play.keeps(holding, 'before the late pong could count', 50)
  return await play.loses(holding)
}

async function shorterPong(play: Play): Promise<string> {
  const scene = await hold(play, { trustMs: ENDLESS_MS })
  const { talk, holding } = scene
  const ping = await fallSilent(play, scene)
  // Only the answer to the recall proves that the client has read the pong.
  talk.write(talk.pong(ping, SHORT_MS / 2), talk.recall())
  const limit = Math.max(await answer(play, talk), ping.at + SHORT_MS / 2)
  holding.forbidAfter(limit + SLACK_MS, 'the deadline of a shorter pong')
  return await play.loses(holding)
}

/**
 * No message wakes the client, so it passes only if it reads the clock when the puppet next checks the lock.
 */
async function lateTimer(play: Play): Promise<string> {
  const { puppet, talk, holding } = await hold(play, { trustMs: SHORT_MS })
  talk.isSilent = true
  puppet.signal('SIGSTOP')
  holding.forbidAfter(talk.promisedUntil + SLACK_MS, 'its deadline')
  await play.pause(SHORT_MS + 5 * SLACK_MS)
  puppet.signal('SIGCONT')
  return await play.loses(holding)
}

async function lateGrant(play: Play): Promise<undefined> {
  const { agent, puppet } = await meet(play, { trustMs: 0 })
  const holding = puppet.lock(play.name)
  holding.forbidAfter(Date.now() - 1, 'its request, although no pong gave it any trust')
  await play.until("the puppet's request", () => (agent.talk ?? holding.end) !== undefined)
  const { talk } = agent
  if (talk === undefined) throw new Error(`the puppet ${holding.end} before its request`)
  // The client may report a loss or a failure, or ask again on a new connection.
  await play.until('the answer "lost"', () => (holding.end ?? talk.closedAt) !== undefined)
  await play.pause(200)
}

async function recall(play: Play): Promise<undefined> {
  const cast = await meet(play, { trustMs: ENDLESS_MS })
  for (let round = 0; round < RECALLS && cast.puppet.end === undefined; round += 1) {
    const { talk, holding } = await grant(play, cast)
    talk.write(talk.recall())
    await answer(play, talk)
    await play.keeps(holding, 'after a recall that took nothing')
    talk.write({ kind: 'lost', lock: talk.lock, reason: 'revoked' }, talk.recall())
    holding.forbidAfter(await answer(play, talk), 'it answered the recall')
    await play.loses(holding)
  }
}

async function end(play: Play, how: (talk: Talk) => void): Promise<undefined> {
  const { talk, holding } = await hold(play, { trustMs: ENDLESS_MS })
  talk.isSilent = true
  how(talk)
  await play.loses(holding)
}

/** The client must still parse every message that the script has extended or fragmented. */
async function understand(play: Play, script: Omit<Script, 'trustMs'>): Promise<undefined> {
  const { puppet, talk, holding } = await hold(play, { ...script, trustMs: ENDLESS_MS })
  if ((holding.token ?? TOKEN) !== TOKEN)
    throw new Breach(`the agent gave the token ${TOKEN}, and the puppet wrote ${holding.token}`)
  talk.write(talk.recall())
  await answer(play, talk)
  await play.keeps(holding, 'after such lines', 500)
  await play.unlocks(puppet, holding)
}

/** Decoy fields that mislead a client that searches the line instead of parsing it. */
const NEWS = {
  note: 'é€🔒 \\ "kind":"closed", "trustMs":0, "call":0 }\n',
  kindOf: 'closed',
  locks: 2 ** 53 - 1,
  isSent: false,
  nothing: null,
}

const withNews: NonNullable<Script['dress']> = ({ kind, ...fields }) => [
  { ...fields, kind: 'lost-and-found', trustMs: 0 },
  { ...NEWS, ...fields, kind, tokenAge: '1' },
]

function trial(name: string, about: string, play: Trial['play']): Trial {
  return { name, about, lane: 'script', play }
}

export const SCRIPTED_TRIALS: readonly Trial[] = [
  trial('deadline', 'pings, and gives up at its deadline', silence),
  trial('late-pong', 'counts a late pong from the sending of its ping', latePong),
  trial('shorter-pong', 'lets a shorter pong shorten its deadline', shorterPong),
  trial('late-timer', 'reads the clock when it is asked about a lock', lateTimer),
  trial('late-grant', 'trusts no grant that comes after its deadline', lateGrant),
  trial('recall', 'marks a lock as lost before it answers "heard"', recall),
  trial('closed', 'gives up at the line "closed"', (play) =>
    end(play, (talk) => talk.write({ kind: 'closed', reason: 'revoked' })),
  ),
  trial('hang-up', 'gives up at the end of the connection', (play) =>
    end(play, (talk) => talk.hangUp()),
  ),
  trial('unknown', 'ignores kinds and fields that it does not know', (play) =>
    understand(play, { dress: withNews }),
  ),
  trial('pieces', 'reads lines that arrive in pieces', (play) =>
    understand(play, { inPieces: true, dress: (line) => [{ ...line, detail: 'é€🔒é€🔒' }] }),
  ),
]
