import type { LockMode } from '@holdfast/session/internal'
import { DefaultMap } from '../base/default-map.ts'
import type { Belief, GrantFact, KeptFact } from '../base/facts.ts'
import { type Checker, Violation } from './checker.ts'
import { type Claim, conflict } from './conflict.ts'
import { carriesToken, weakerOf } from './lock-modes.ts'

const NAME = 'tokens-rise'

type Grant = Pick<GrantFact, 'at' | 'belief' | 'before' | 'token' | 'lastToken'>

/** A grant with a fencing token. */
interface TokenGrant {
  readonly claim: Claim
  readonly token: bigint
}

/** For each resource, the checker remembers this many grants with a range or an owner. */
const GRANTS_MAX = 60

interface TokensOfResource {
  readonly seen: Set<bigint>
  /** The newest grant in each mode, of locks on the whole resource without an owner. */
  readonly whole: Map<LockMode, bigint>
  /** The other grants, oldest first. */
  readonly parts: TokenGrant[]
}

/**
 * On each resource, a grant that can write has a higher fencing token than every earlier grant that conflicts
 * with it. No two grants share a token. Both hold across conversions, new masters, view changes, full
 * restarts, and resources that are deleted and created again.
 *
 * Each use of a kept lock has a token of its own, so the next grant has a higher token than the last use. A
 * conversion to a weaker mode may keep the token of its lock. Two compatible grants may reach their clients
 * in either order.
 */
export function createTokensRise(): Checker {
  const resources = new DefaultMap<string, TokensOfResource>(() => ({
    seen: new Set(),
    whole: new Map(),
    parts: [],
  }))
  const lastOf = new WeakMap<Belief, bigint>()

  const onGrant = ({ at, belief, before, token, lastToken = token }: Grant): void => {
    const { mode, resource, range, owner } = belief
    if (mode === undefined || belief.trust.until <= at) return
    checkPresence(mode, resource, token)
    if (token === undefined) return
    // The holder's own node grants a weaker mode at once, so the lock keeps its token.
    const weaker = before !== undefined && weakerOf(before, mode) === mode
    if (weaker && lastOf.get(belief) === token) return
    lastOf.set(belief, token)
    const claim = { mode, range, owner }
    const first = take(resources.of(resource), { claim, token })
    const isUsedOnce = lastToken === undefined || lastToken === token
    const violation =
      first ?? (isUsedOnce ? undefined : take(resources.of(resource), { claim, token: lastToken }))
    if (violation === undefined) return
    throw new Violation(NAME, `${mode} on ${resource} for ${belief.client} has token ${violation}`)
  }
  // A failed conversion keeps the token of its lock, or brings a new one.
  const onKept = ({ at, belief, token }: KeptFact): void => {
    if (token !== undefined) onGrant({ at, belief, before: belief.mode, token })
  }
  return { name: NAME, onGrant, onKept }
}

function checkPresence(mode: LockMode, resource: string, token: bigint | undefined): void {
  if ((token !== undefined) === carriesToken(mode)) return
  const how = token === undefined ? 'without a token' : 'with a token'
  throw new Violation(NAME, `${mode} on ${resource} was granted ${how}`)
}

/** Records a token. Returns what is wrong with it, or `undefined`. */
function take(known: TokensOfResource, grant: TokenGrant): string | undefined {
  const { claim, token } = grant
  if (known.seen.has(token)) return `${token}, which was given out before`
  known.seen.add(token)
  const floor = newestInConflict(known, claim)
  if (token <= floor) return `${token} after ${floor}`
  const { mode, range, owner } = claim
  if (range === undefined && owner === undefined && mode !== undefined) {
    const before = known.whole.get(mode) ?? -1n
    if (token > before) known.whole.set(mode, token)
  } else {
    known.parts.push(grant)
    if (known.parts.length > GRANTS_MAX) known.parts.shift()
  }
  return undefined
}

function newestInConflict({ whole, parts }: TokensOfResource, claim: Claim): bigint {
  let newest = -1n
  for (const [mode, token] of whole) {
    const other = { mode, range: undefined, owner: undefined }
    if (token > newest && conflict(claim, other)) newest = token
  }
  for (const { claim: other, token } of parts) {
    if (token > newest && conflict(claim, other)) newest = token
  }
  return newest
}
