import { ballotIn, createLoneVoter, type LoneVoter, processOf, viewOf } from './lone-voter.ts'

/** The ballot under which the lone voter asks for votes and leads. */
export const own = { round: 8, ...processOf('b') }
export const nobody = { everyoneMs: 0, members: [] }
export const introduction = { role: 'member', votes: 1, weight: 1, speaks: 5 }
export const joining = { kind: 'join', role: 'member', votes: 0, weight: 1, speaks: 4, unheard: [] }
/** What the leader proposes when `d` joins. */
export const next = viewOf(6, { reason: 'of another leader' })

/** The lone voter in each role that a voter can have. */
export const roles = {
  follower: () => createLoneVoter(),
  'pre-candidate': preCandidate,
  candidate,
  leader,
  proposer,
}

/** The voter leads in its present view: `a` asked it to, and others promise its ballot. */
export function lead(voter: LoneVoter, promising: readonly string[] = ['a']): LoneVoter {
  const ballot = ballotIn(voter.hear('a', { kind: 'nominate' }))
  for (const node of promising) {
    voter.hear(node, { kind: 'promise', ballot, outstanding: nobody, introduction })
  }
  if (voter.role !== 'leader') throw new Error('the voter does not lead')
  return voter
}

function preCandidate(): LoneVoter {
  const voter = createLoneVoter()
  for (let turn = 0; voter.role === 'follower'; turn += 1) {
    if (turn > 400) throw new Error('the voter never asked for votes')
    voter.pass(10)
  }
  return voter
}

function candidate(): LoneVoter {
  const voter = preCandidate()
  voter.hear('c', { kind: 'pre-vote-granted', ballot: own })
  return voter
}

function leader(): LoneVoter {
  const voter = candidate()
  voter.hear('c', { kind: 'promise', ballot: own, outstanding: nobody, introduction })
  return voter
}

function proposer(): LoneVoter {
  const voter = leader()
  voter.hear('d', joining)
  voter.pass(120)
  return voter
}
