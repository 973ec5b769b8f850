import { TIMING_DEFAULT } from '@holdfast/membership'
import { describe, expect, it } from 'vitest'
import { electorate } from '../../src/by-voters/electorate.ts'
import type { State } from '../../src/rules/state.ts'
import { viewOf } from '../world/lone-voter.ts'

/** A cluster at the moment when its leader `a` proposes the next view. Each letter is the name of a node. */
interface Situation {
  /** The members, the longest first. */
  readonly members: string
  readonly voters: string
  /** Default: `a`. */
  readonly leader?: string
  /** True when the leader has lost the disk that has the vote. */
  readonly hasNewDisk?: boolean
  /** Nodes that the leader does not hear: members that are not evicted yet, and former members. */
  readonly silent?: string
  /** Former members that are heard again. */
  readonly back?: string
  /** Members that were admitted a moment ago. */
  readonly fresh?: string
  readonly leaving?: string
  /** Members whose departure is in the present view already. */
  readonly marked?: string
  /** Witnesses that have asked for a vote for long, and those that ask since a moment ago. */
  readonly witnesses?: string
  readonly newWitnesses?: string
  /** Nodes that have asked for long to become members. */
  readonly applicants?: string
  readonly withoutVotes?: string
  readonly tieBreaker?: string
  readonly votersMax?: number
  readonly isActive?: boolean
}

const NOW = 1_000_000
/** After this time a member or a witness may get a vote. */
const PROBATION_MS = TIMING_DEFAULT.promiseMs

function votersAfter(situation: Situation): string {
  const { members, voters, leader = 'a', silent = '', back = '', fresh = '' } = situation
  const { leaving = '', marked = '', applicants = back, withoutVotes = '' } = situation
  const { witnesses = '', newWitnesses = '', tieBreaker, votersMax, isActive = true } = situation
  const { hasNewDisk = false } = situation
  const seat = (node: string) => {
    const votes = withoutVotes.includes(node) ? 0 : 1
    return { node, incarnation: node, storageId: `disk-${node}`, address: '', votes }
  }
  const toMember = (node: string) => {
    const joined = 1 + members.indexOf(node)
    return { ...seat(node), id: 1, joined, weight: 1, speaks: 4, leaving: marked.includes(node) }
  }
  const view = viewOf(9, {
    members: [...members].sort().map(toMember),
    voters: [...voters].map(seat),
    names: [...members, ...silent, ...back].map((node) => ({ node, id: 1 })),
    ...(tieBreaker === undefined ? {} : { tieBreaker }),
    ...(votersMax === undefined ? {} : { votersMax }),
  })
  // The voters are watched beside the members.
  const watching = (watched: string) => ({
    isSuspect: (node: string) => watched.includes(node) && silent.includes(node),
    heardForMs: (node: string) => PROBATION_MS - Number(fresh.includes(node)),
  })
  const toRequest = (node: string) => {
    const role = applicants.includes(node) ? 'member' : 'witness'
    const since = NOW - PROBATION_MS + Number(newWitnesses.includes(node))
    return [node, { ...seat(node), process: seat(node), role, since }] as const
  }
  const state = {
    self: seat(leader),
    life: { joined: 1 },
    now: NOW,
    timing: view.timing,
    memory: { view, storageId: hasNewDisk ? 'new' : `disk-${leader}` },
    members: watching(members),
    voters: watching(voters),
    peers: { evictions: new Map() },
    pending: {
      leaves: new Map([...leaving].map((node) => [node, { incarnation: node }])),
      joins: new Map([...witnesses, ...newWitnesses, ...applicants].map(toRequest)),
    },
  }
  const next = electorate(state as unknown as State, view, isActive)
  return next.map(({ node }) => node).join('')
}

type Row = readonly [rule: string, situation: Situation, voters: string]

function check(_rule: string, situation: Situation, voters: string): void {
  expect(votersAfter(situation)).toBe(voters)
}

describe('the voters of the next view', () => {
  const five = { members: 'abcde', voters: 'abcde' }
  const lost = { members: 'acd', voters: 'abc', leader: 'b' }
  const four = { members: 'abc', voters: 'abcw', votersMax: 3 }

  it.each<Row>([
    ['all goes well', { members: 'bac', voters: 'abc' }, 'abc'],
    ['two of five have crashed', { ...five, members: 'abc', silent: 'de' }, 'abcde'],
    ['one of five leaves', { ...five, leaving: 'e' }, 'abcde'],
    ['all members leave at once', { members: 'ab', voters: 'abw', leaving: 'ab' }, 'abw'],
    ['the view is not active', { members: 'abc', voters: 'a', isActive: false }, 'a'],
    ['too few others would be heard', { ...five, silent: 'bc', votersMax: 3 }, 'abcde'],
  ])('stay the same when %s', check)

  it.each<Row>([
    ['a member for one that crashed', { members: 'abd', voters: 'abc', silent: 'c' }, 'abd'],
    ['a member for one that leaves', { members: 'abcd', voters: 'abc', leaving: 'c' }, 'abd'],
    ['a member for one that hands over', { members: 'abcd', voters: 'abc', marked: 'c' }, 'abd'],
    ['one for a disk that the leader lost', { ...lost, hasNewDisk: true }, 'acd'],
    ['none for a leader that is no member', lost, 'abc'],
    ['the longest members', { members: 'adcb', voters: 'a', votersMax: 3 }, 'acd'],
    ['no silent or new member', { ...five, voters: 'a', silent: 'b', fresh: 'c' }, 'ade'],
    ['no member without a vote', { members: 'abcd', voters: 'a', withoutVotes: 'b' }, 'acd'],
    ['a witness', { members: 'a', voters: 'ac', back: 'c', witnesses: 'w' }, 'acw'],
    ['no new witness', { members: 'abc', voters: 'abc', newWitnesses: 'vw' }, 'abc'],
    [
      'witnesses by their names',
      { members: 'a', voters: 'a', witnesses: 'wvu', votersMax: 3 },
      'auv',
    ],
    [
      'no witness without a vote',
      { members: 'a', voters: 'a', witnesses: 'w', withoutVotes: 'w' },
      'a',
    ],
    ['no node before its admission', { members: 'abc', voters: 'abc', applicants: 'de' }, 'abc'],
    ['nobody twice', { members: 'abc', voters: 'abc', witnesses: 'b' }, 'abc'],
  ])('gain %s', check)

  it.each<Row>([
    ['the tie breaker', { ...four, voters: 'ab', tieBreaker: 'c', votersMax: 2 }, 'ac'],
    ['then the leader', { ...four, leader: 'c', votersMax: 1 }, 'c'],
    ['then a witness', four, 'abw'],
    ['or one that starts again', { ...four, witnesses: 'w' }, 'abw'],
    ['then members', { ...four, voters: 'abcd', back: 'd' }, 'abc'],
  ])('are, as far as there is room: %s', check)

  it.each<Row>([
    ['when two of five leave', { ...five, leaving: 'de' }, 'abc'],
    ['to one of two', { members: 'ba', voters: 'ab' }, 'a'],
    ['to one of three when another leaves', { members: 'abc', voters: 'ac', leaving: 'c' }, 'a'],
    ['within the limit', { members: 'ab', voters: 'abvw', leaving: 'b', votersMax: 2 }, 'a'],
    [
      'and rely on the tie breaker',
      { ...five, voters: 'abde', leaving: 'de', tieBreaker: 'a' },
      'abc',
    ],
  ])('become fewer %s', check)
})
