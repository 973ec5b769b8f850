import { areNotes } from '../model/check-view.ts'
import { NOTES_LENGTH_MAX, NOTES_MAX } from '../model/limits.ts'
import type { MessageOf } from '../model/messages.ts'
import { isMember, type ProcessId, type View, type ViewNote } from '../model/view.ts'
import { isAnotherNearlySuspect } from './evidence.ts'
import { epochOf, isSelfMember, type State, send } from './state.ts'

/**
 * Notes: short opaque strings that the layer above adds to the agreed view.
 *
 * A proposal is valid only for the view after the proposer's own. Once that view is installed, each note is
 * either in it or void, and the proposer re-proposes the missing ones. So a delayed duplicate of a proposal
 * is never applied twice.
 */
export function onProposeNotes(state: State, texts: readonly string[]): void {
  if (!isSelfMember(state)) return
  if (!areNotes(texts)) {
    const reason = 'notes beyond their limits'
    state.out.observe({ kind: 'rejected', from: state.self.node, reason })
    return
  }
  state.notes.number += 1
  state.notes.own = { number: state.notes.number, since: epochOf(state), texts }
  sendNotes(state)
  // An empty proposal is sent only once. If it is lost, the view gets notes that nobody needs, which is
  // harmless.
  if (texts.length === 0) state.notes.own = undefined
}

/** Sends this process's notes to the leader. Repeated until a view includes them. */
export function sendNotes(state: State): void {
  const { leader } = state
  const ownNotes = state.notes.own
  if (ownNotes === undefined || leader === undefined) return
  const { number, texts } = ownNotes
  send(state, leader.node, { kind: 'notes', number, notes: texts })
}

/** A process keeps the notes even if it does not lead: it may lead again before the next view. */
export function onNotes(state: State, from: ProcessId, message: MessageOf<'notes'>): void {
  const { view } = state.memory
  if (view === undefined || message.epoch !== view.epoch || !isMember(view, from)) return
  const known = state.pending.notes.get(from.node)
  if (known !== undefined && known.number >= message.number) return
  state.pending.notes.set(from.node, { number: message.number, texts: message.notes })
}

/** Drops the proposals for this view, and keeps proposing those of this process's notes that it lacks. */
export function reviewNotes(state: State, view: View): void {
  state.pending.notes.clear()
  if (bringsNotes(view)) state.notes.learnedAt = state.now
  const ownNotes = state.notes.own
  if (ownNotes === undefined) return
  const brought = view.notes.filter(({ epoch }) => epoch > ownNotes.since)
  const texts = ownNotes.texts.filter((text) => !brought.some((note) => note.text === text))
  state.notes.own = texts.length === 0 ? undefined : { ...ownNotes, texts }
}

export function bringsNotes({ epoch, notes }: View): boolean {
  return notes.some((note) => note.epoch === epoch)
}

/**
 * The notes of the view after `base`: those of views that a member may have skipped, plus new ones. New notes
 * that do not fit wait for a later view.
 */
export function notesAfter(state: State, base: View, lastActive: number): readonly ViewNote[] {
  const notes = base.notes.filter(({ epoch }) => epoch > lastActive)
  let capacity = NOTES_LENGTH_MAX - notes.reduce((sum, { text }) => sum + text.length, 0)
  for (const text of roundRobin(state)) {
    if (notes.length >= NOTES_MAX || text.length > capacity) continue
    capacity -= text.length
    notes.push({ epoch: base.epoch + 1, text })
  }
  return notes
}

/** All proposed notes, round-robin by member, so that no member uses up the capacity. */
function roundRobin(state: State): readonly string[] {
  const lists = [...state.pending.notes.values()].map(({ texts }) => texts)
  const longest = Math.max(0, ...lists.map((texts) => texts.length))
  const turns: string[] = []
  for (let turn = 0; turn < longest; turn += 1) {
    for (const texts of lists) turns.push(...texts.slice(turn, turn + 1))
  }
  return turns
}

/**
 * True when notes alone justify a view. Such views are rate-limited. Notes also wait while a member is
 * silent, because the work that they trigger could not proceed until it is back or evicted.
 */
export function isTimeForNotes(state: State, base: View): boolean {
  const notesAt = state.notes.learnedAt
  if (notesAt !== undefined && state.now - notesAt < state.timing.notesMs) return false
  return state.members.suspects().length === 0 && !isAnotherNearlySuspect(state, base, new Map())
}
