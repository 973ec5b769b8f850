/**
 * Builds this node's replies to the node that runs deadlock detection (the searcher), from the local tables.
 */
import type { Instant } from '@holdfast/primitives'
import { invariant } from '@holdfast/primitives/internal'
import { type LockId, lockKey } from '../model/lock-id.ts'
import {
  blockersPerWaitMax,
  blockerWordsMax,
  callsPerAskMax,
  type DeadlockMessage,
  itemsPerToldMax,
  type ToldWait,
  toldBytesMax,
  waitsPerMessageMax,
  waitWordsMax,
} from '../protocol/deadlock-messages.ts'
import type { Blocker, Member, Party, QueuedCall, Wait } from '../protocol/waits.ts'
import { bytesOf } from './cycle-words.ts'
import { crowdMark, type WaitFound, type WaitGraph } from './graph.ts'

type Ask = Extract<DeadlockMessage, { readonly kind: 'deadlock-ask' }>
type Told = Extract<DeadlockMessage, { readonly kind: 'deadlock-told' }>
type Check = Extract<DeadlockMessage, { readonly kind: 'deadlock-check' }>
type Send = (told: Told) => void

export function changedOf(graph: WaitGraph, { locks }: Check): readonly LockId[] {
  return locks
    .filter((lock) => !graph.isUnchanged(lock))
    .map(({ holder, lock }) => ({ holder, lock }))
}

/**
 * One reply, split over one or more messages, the last of them marked. The generator yields after each item
 * visited.
 */
export class Answer {
  readonly #graph: WaitGraph
  readonly #ask: Ask
  readonly #now: Instant
  readonly #send: Send
  #page = new Page()
  #calls: QueuedCall[] = []
  #callsTold = 0
  #busy: number[] = []
  #isIncomplete = false
  /** The blocker groups already sent, keyed by their lock lists. */
  readonly #crowds = new Map<readonly Blocker[], Blocker>()

  constructor(graph: WaitGraph, ask: Ask, now: Instant, send: Send) {
    this.#graph = graph
    this.#ask = ask
    this.#now = Math.floor(now)
    this.#send = send
  }

  *tell(): Generator<undefined, void> {
    const { waits, parties, fresh } = this.#ask
    for (const found of this.#graph.waits(waits)) {
      yield undefined
      if (found !== undefined) yield* this.#tellWait(found)
    }
    for (const party of parties) yield* this.#tellParty(party)
    for (const [place, party] of fresh.entries()) {
      yield undefined
      if (this.#graph.hasOneLock(party)) continue
      this.#busy.push(place)
      yield* this.#tellParty(party)
    }
    this.#turnPage(true)
  }

  *#tellWait({ wait, blockers, crowd, isIncomplete }: WaitFound): Generator<undefined, void> {
    const near: Blocker[] = []
    for (const blocker of blockers) {
      yield undefined
      if (blocker !== undefined && blocker.party !== wait.party) near.push(blocker)
    }
    const all = crowd.length > blockersPerWaitMax / 4 ? near : [...near, ...crowd]
    const told = all.length < blockersPerWaitMax ? [...all] : [yield* this.#tellCrowd(all)]
    if (all === near) told.push(yield* this.#tellCrowd(crowd))
    this.#add(withinBounds(wait), told.map(asTold))
    if (isIncomplete()) this.#isIncomplete = true
  }

  /** Encodes a blocker group as the calls of a synthetic party, each waiting for some of its locks. */
  *#tellCrowd(crowd: readonly Blocker[]): Generator<undefined, Blocker> {
    const known = this.#crowds.get(crowd)
    if (known !== undefined) return known
    const party = `${crowdMark}${this.#ask.ask}/${this.#crowds.size}`
    const name = { holder: 0, lock: 0, version: 0, party, words: '' }
    this.#crowds.set(crowd, { ...name, held: true })
    for (let at = 0; at < crowd.length; at += blockersPerWaitMax) {
      const some = crowd.slice(at, at + blockersPerWaitMax).map(asTold)
      this.#add({ ...name, lock: at, priority: 0, waitedMs: 0, isDue: false }, some)
      for (const _ of some) yield undefined
    }
    return { ...name, held: true }
  }

  *#tellParty(asked: Party): Generator<undefined, void> {
    for (const found of this.#graph.membersOf(asked)) {
      if (found === undefined) {
        yield undefined
        continue
      }
      const { party, joint } = found
      if (joint !== undefined) this.#turnPage(false, { party, joint })
      yield* this.#tellCalls(party)
    }
  }

  *#tellCalls(party: Party): Generator<undefined, void> {
    for (const call of this.#graph.waitsOf(party)) {
      yield undefined
      if (call === undefined) continue
      if (this.#callsTold === callsPerAskMax) {
        this.#isIncomplete = true
        return
      }
      if (this.#page.waits.length > 0) this.#turnPage(false)
      this.#callsTold += 1
      this.#calls.push({ lock: call.lock, master: call.master })
      if (this.#calls.length === itemsPerToldMax) this.#turnPage(false)
    }
  }

  #add(wait: Wait, blockers: readonly Blocker[]): void {
    if (this.#page.tryAdd(wait, blockers)) return
    this.#turnPage(false)
    invariant(this.#page.tryAdd(wait, blockers), 'one wait fits into a message')
  }

  #turnPage(last: boolean, member?: Member): void {
    const { waits, blockers } = this.#page
    const found = {
      waits,
      blockers,
      calls: this.#calls,
      busy: this.#busy,
      ...(member && { member }),
    }
    const { ask } = this.#ask
    this.#send({
      kind: 'deadlock-told',
      ask,
      ...found,
      now: this.#now,
      last,
      cut: this.#isIncomplete,
    })
    this.#page = new Page()
    this.#calls = []
    this.#busy = []
  }
}

/** The encoded size of field names and numbers, excluding strings. */
const waitBytes = 140
const placeBytes = 3
const blockerBytes = 82

/** The calls of one message. Each lock that blocks them is listed once. One call always fits. */
class Page {
  readonly waits: ToldWait[] = []
  readonly blockers: Blocker[] = []
  readonly #places = new Map<string, number>()
  #bytes = 0

  tryAdd(wait: Wait, blockers: readonly Blocker[]): boolean {
    const fresh = blockers.filter((blocker) => !this.#places.has(nameOf(blocker)))
    const bytes = this.#bytes + sizeOf(wait, blockers.length, fresh)
    const isFull = this.blockers.length + fresh.length > itemsPerToldMax
    const isLong = this.waits.length === waitsPerMessageMax
    if (bytes > toldBytesMax || isFull || isLong) return false
    this.#bytes = bytes
    for (const blocker of fresh) {
      this.#places.set(nameOf(blocker), this.blockers.length)
      this.blockers.push(blocker)
    }
    const by = blockers.flatMap((blocker) => this.#places.get(nameOf(blocker)) ?? [])
    this.waits.push({ ...wait, by })
    return true
  }
}

/** A lock may block one call by its granted mode, and another by its queue position. */
function nameOf(blocker: Blocker): string {
  return `${lockKey(blocker)} ${blocker.held} ${blocker.party}`
}

function sizeOf(
  { party, words, space = '' }: Wait,
  places: number,
  fresh: readonly Blocker[],
): number {
  let bytes = waitBytes + bytesOf(party) + bytesOf(words) + bytesOf(space) + placeBytes * places
  for (const blocker of fresh) {
    bytes += blockerBytes + bytesOf(blocker.party) + bytesOf(blocker.words)
  }
  return bytes
}

function withinBounds(wait: Wait): Wait {
  return { ...wait, words: shortened(wait.words, waitWordsMax) }
}

function asTold(blocker: Blocker): Blocker {
  return { ...blocker, words: shortened(blocker.words, blockerWordsMax) }
}

function shortened(text: string, lengthMax: number): string {
  return text.length <= lengthMax ? text : `${text.slice(0, lengthMax - 1)}…`
}
