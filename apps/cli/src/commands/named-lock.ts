/**
 * Resolves command-line arguments to a resource. The first of these interpretations that has locks wins:
 *
 * 1. Literal names, in the lockspace of `--space` or in `default`.
 * 2. A resource as tables, logs and errors print it: `jobs/nightly`, `shop/orders > 42`, `jobs/nig…tly`.
 * 3. A name that exists in exactly one other lockspace. Only read-only commands without `--json` make this
 *    guess.
 */
import type { Cluster, LockQueryFilter, ResourceAddress, ResourceName } from '@holdfast/client'
import { Fault, readName, writeName, writeResource } from '@holdfast/lock-engine/internal/script'
import { ExitError, usageError } from '../io/exit-code.ts'
import { GAP } from '../io/fit-text.ts'
import { typedName } from '../io/format-lock.ts'
import type { Terminal } from '../io/terminal.ts'
import { findLocks } from './find-locks.ts'
import { NameCandidates } from './limited-user.ts'
import { readResource } from './locks-flags.ts'

/** A lock as the command line names it. */
export interface NamedLock {
  readonly names: readonly string[]
  readonly space?: string | undefined
}

export interface ResolvedLock {
  readonly resource: ResourceAddress
  /** The display name. */
  readonly shown: string
}

/** How many names an error suggests. */
const OFFERED_MAX = 5

/** Throws `ExitError` if the name is invalid or ambiguous. */
export async function resolveLock(
  cluster: Cluster,
  named: NamedLock,
  terminal: Terminal,
  { mayGuess = !terminal.json }: { readonly mayGuess?: boolean } = {},
): Promise<ResolvedLock> {
  const typed = named.names.filter((name, at) => name !== '>' || at % 2 === 0).join(' > ')
  const isInSpace = ({ space }: ResourceName): boolean =>
    space !== '' && (named.space === undefined || writeName(space) === named.space)
  const candidates = new NameCandidates(cluster)
  const printed = (await findPrinted(cluster, candidates, typed)).filter(isInSpace)
  const literal = readLiteral(named, printed.length > 0)
  if (literal === undefined) return theOnly(printed, typed)
  const lock = await candidates.lockOn(literal)
  if (lock !== undefined) {
    for (const other of printed) offer('There is another lock', other, terminal)
    return toResolved(lock.resource)
  }
  if (printed.length > 0) return theOnly(printed, typed)
  const { same, slots } = await findSimilar(cluster, typed)
  if (mayGuess && named.space === undefined && same.length > 0) return theOnly(same, typed)
  const semaphore = `${typed} may be a semaphore: each slot is a lock. There is one`
  for (const other of same.slice(0, OFFERED_MAX)) offer('There is a lock', other, terminal)
  for (const other of slots.slice(0, 1)) offer(semaphore, other, terminal)
  const mayHaveSpace = named.space === undefined && typed.includes('/')
  const resource = candidates.free(literal, !mayHaveSpace)
  return { resource, shown: mayHaveSpace ? typed : `${named.space ?? 'default'}/${typed}` }
}

/** A printed resource need not be a valid literal name, as `hex:00ff/a` shows. */
function readLiteral(named: NamedLock, isPrinted: boolean): ResourceAddress | undefined {
  try {
    return readResource(named)
  } catch (error) {
    if (isPrinted && ExitError.is(error)) return undefined
    throw error
  }
}

async function findPrinted(
  cluster: Cluster,
  candidates: NameCandidates,
  typed: string,
): Promise<readonly ResourceName[]> {
  const found: ResourceName[] = []
  for (const resource of candidatesOf(typed)) {
    const lock = await candidates.lockOn(addressOf(resource))
    if (lock !== undefined) found.push(lock.resource)
  }
  if (found.length > 0 || !typed.includes(GAP)) return found
  const gaps = [...typed.matchAll(new RegExp(GAP, 'g'))]
  return await findResources(cluster, searchFor(typed.split(GAP)[0]), (shown) =>
    gaps.some(
      ({ index }) =>
        shown.startsWith(typed.slice(0, index)) && shown.endsWith(typed.slice(index + 1)),
    ),
  )
}

/** Every resource that would print as `typed`. A name may itself contain `/`, ` > ` or `\x`. */
function candidatesOf(typed: string): readonly ResourceName[] {
  const candidates = new Map<string, ResourceName>()
  for (const { index } of typed.matchAll(/\//g)) {
    const [space, rest] = [typed.slice(0, index), typed.slice(index + 1)]
    for (const words of [rest.split(' > '), [rest]]) {
      for (const read of [readName, readEscaped]) {
        const resource = resourceOf([space, ...words], read)
        if (resource !== undefined) candidates.set(JSON.stringify(resource), resource)
      }
    }
  }
  return [...candidates.values()]
}

/** Errors and reports of deadlocks write some bytes as `\xNN`. */
function readEscaped(word: string): string {
  return readName(`text:${word}`).replaceAll(/\\x([\da-f]{2})/g, (_, hex) => readName(`hex:${hex}`))
}

function resourceOf(words: readonly string[], read: typeof readName): ResourceName | undefined {
  try {
    const all = words.map(read)
    const [space = '', ...names] = all
    const fits = all.every(({ length }) => length >= 1 && length <= 255)
    if (!fits || names.length > 16 || all.join('').length > 1_024) return undefined
    return { space, name: names.pop() ?? '', path: names }
  } catch (error) {
    if (Fault.is(error)) return undefined
    throw error
  }
}

/**
 * The resources whose names end in `typed`, and the slots of a semaphore of that name: `exports/1`,
 * `exports/2`.
 */
async function findSimilar(
  cluster: Cluster,
  typed: string,
): Promise<Record<'same' | 'slots', readonly ResourceName[]>> {
  const endsSo = (shown: string): boolean =>
    shown === typed || shown.endsWith(`/${typed}`) || shown.endsWith(` > ${typed}`)
  const isSimilar = (shown: string): boolean => endsSo(shown) || endsSo(shown.replace(/\/\d+$/, ''))
  const all = await findResources(cluster, searchFor(typed), isSimilar)
  const isSame = ({ path = [], name }: ResourceName): boolean =>
    ` > ${[...path, name].map(writeName).join(' > ')}`.endsWith(` > ${typed}`)
  const slots = all.filter((one) => !endsSo(writeResource(one)))
  return { same: all.filter(isSame), slots }
}

/** A server-side substring filter for part of a printed name, unless the part may be encoded. */
function searchFor(part = ''): LockQueryFilter {
  const isPlain = part !== '' && !/hex:|text:|(^|[/ ])(h|he|hex|t|te|tex|text)$/.test(part)
  return isPlain ? { search: Buffer.from(part).subarray(0, 255) } : {}
}

async function findResources(
  cluster: Cluster,
  filter: LockQueryFilter,
  isWanted: (shown: string) => boolean,
): Promise<readonly ResourceName[]> {
  const locks = await findLocks(cluster, filter, {
    isWanted: ({ resource }) => resource.space !== '' && isWanted(writeResource(resource)),
  })
  return [...new Map(locks.map(({ resource }) => [typedName(resource), resource])).values()]
}

function theOnly(resources: readonly ResourceName[], typed: string): ResolvedLock {
  const [only] = resources
  if (only !== undefined && resources.length === 1) return toResolved(only)
  const offered = resources.slice(0, OFFERED_MAX).map((one) => `  ${typedName(one)}`)
  throw usageError([`${typed} fits ${resources.length} locks. Name one, such as:`, ...offered])
}

function offer(lead: string, other: ResourceName, terminal: Terminal): void {
  const resource = typedName(other)
  terminal.tell(`${lead} on ${writeResource(other)}. Name it as: ${resource}`, { resource })
}

function toResolved(resource: ResourceName): ResolvedLock {
  return { resource: addressOf(resource), shown: writeResource(resource) }
}

export function addressOf({ space, path = [], name }: ResourceName): ResourceAddress {
  const bytes = (one: string): Uint8Array => Buffer.from(one, 'latin1')
  return {
    space: bytes(space),
    name: bytes(name),
    ...(path.length > 0 && { path: path.map(bytes) }),
  }
}
