/**
 * Resolves command-line arguments to a resource. The first of these interpretations that has locks wins:
 *
 * 1. Literal names, in the lockspace of `--space` or in `default`.
 * 2. A resource as tables, logs and errors print it: `jobs/nightly`, `shop/orders > 42`, `jobs/nig…tly`.
 * 3. A web lock, by either of these.
 * 4. A name that exists in exactly one other lockspace. Only read-only commands without `--json` make this
 *    guess.
 */
import type {
  Cluster,
  LockQueryFilter,
  LockReport,
  ResourceAddress,
  ResourceName,
} from '@holdfast/client'
import { markerName, reservedFor } from '@holdfast/client/internal'
import { isAuxiliary, kindOf, semaphoreOf, shownName, WEB_ROOT } from '@holdfast/console/internal'
import { Fault, readName, writeName, writeResource } from '@holdfast/lock-engine/internal/script'
import { visible } from '@holdfast/primitives/internal'
import { ExitError, usageError } from '../../io/exit-code.ts'
import { GAP } from '../../io/fit-text.ts'
import { typedName } from '../../io/format-lock.ts'
import type { Terminal } from '../../io/terminal.ts'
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
  /** Present when the name is that of a semaphore, which has no lock of that name. */
  readonly semaphore?: ResourceName
}

interface ResolveOptions {
  readonly mayGuess?: boolean
  /** Also takes the name of a semaphore, and that of a `runOnce` job for its marker. */
  readonly withRecipes?: boolean
}

/** All names of a resource together. */
const PATH_BYTES_MAX = 1_024
/** How many names an error suggests. */
const OFFERED_MAX = 5

/** Throws `ExitError` if the name is invalid or ambiguous. */
export async function resolveLock(
  cluster: Cluster,
  named: NamedLock,
  terminal: Terminal,
  { mayGuess = !terminal.json, withRecipes = false }: ResolveOptions = {},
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
    offer('There is another lock', printed, terminal)
    return toResolved(lock.resource)
  }
  if (printed.length > 0) return theOnly(printed, typed)
  const asTyped = [literal, ...candidatesOf(typed).filter(isInSpace).map(addressOf)]
  const web = await findWebLock(cluster, asTyped)
  if (web !== undefined) return { resource: addressOf(web.resource), shown: shownName(web) }
  const marker = withRecipes ? await findMarker(cluster, asTyped) : undefined
  if (marker !== undefined) return toResolved(marker.resource)
  const { same, parts, tickets } = await findSimilar(cluster, typed)
  const isGuessing = mayGuess && named.space === undefined
  const recipe = withRecipes && recipeAmong(parts, typed, named, isGuessing && same.length === 0)
  if (recipe) return recipe
  if (isGuessing && same.length > 0) return theOnly(same, typed)
  offer('There is a lock', same, terminal)
  offer('There is a hand-over ticket', tickets, terminal)
  if (withRecipes) offer('There is a semaphore or a job', recipesOf(parts), terminal)
  else offerSlot(parts, typed, terminal)
  return freeLock(candidates, literal, named, typed)
}

function freeLock(
  candidates: NameCandidates,
  literal: ResourceAddress,
  named: NamedLock,
  typed: string,
): ResolvedLock {
  const mayHaveSpace = named.space === undefined && typed.includes('/')
  const resource = candidates.free(literal, !mayHaveSpace)
  return { resource, shown: visible(mayHaveSpace ? typed : `${named.space ?? 'default'}/${typed}`) }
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
  if (found.length > 0 || !typed.includes(GAP) || isTooLong(typed)) return found
  const gaps = [...typed.matchAll(new RegExp(GAP, 'g'))]
  return await findResources(cluster, searchFor(typed.split(GAP)[0]), (shown) =>
    gaps.some(
      ({ index }) =>
        shown.startsWith(typed.slice(0, index)) && shown.endsWith(typed.slice(index + 1)),
    ),
  )
}

async function findWebLock(
  cluster: Cluster,
  addresses: readonly ResourceAddress[],
): Promise<LockReport | undefined> {
  const candidates = new NameCandidates(cluster)
  for (const address of addresses.filter(({ path }) => !path?.length)) {
    const lock = await candidates.lockOn({ ...address, path: [WEB_ROOT] })
    if (lock !== undefined && kindOf(lock) === 'web lock') return lock
  }
  return undefined
}

/** Asks for the exact name, because that of a long job's marker is a digest. */
async function findMarker(
  cluster: Cluster,
  jobs: readonly ResourceAddress[],
): Promise<LockReport | undefined> {
  const candidates = new NameCandidates(cluster)
  for (const job of jobs) {
    const lock = await candidates.lockOn({ ...job, name: markerName(job.name) })
    if (lock !== undefined && isMarker(lock)) return lock
  }
  return undefined
}

/** Every resource that would print as `typed`. A name may itself contain `/`, ` > ` or `\x`. */
function candidatesOf(typed: string): readonly ResourceName[] {
  if (isTooLong(typed)) return []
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

/** True when no resource prints as so long a text. Counts a byte for `\xNN`, and none for other encodings. */
function isTooLong(typed: string): boolean {
  const encodings = /\\x[\da-f]|hex:[\da-fA-F]*|count:\d*|text:| > /g
  return (
    typed.length > 5 * PATH_BYTES_MAX || typed.replace(encodings, '').length > PATH_BYTES_MAX + 1
  )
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
    if (!fits || names.length > 16 || all.join('').length > PATH_BYTES_MAX) return undefined
    return { space, name: names.pop() ?? '', path: names }
  } catch (error) {
    if (Fault.is(error)) return undefined
    throw error
  }
}

/** The resources whose names end in `typed`, the locks of recipes of that name, and the tickets that may be its slots. */
async function findSimilar(
  cluster: Cluster,
  typed: string,
): Promise<
  Record<'same' | 'tickets', readonly ResourceName[]> & { readonly parts: readonly LockReport[] }
> {
  const endsSo = ({ space, path = [], name }: ResourceName): boolean =>
    space !== '' && ` > ${[...path, name].map(writeName).join(' > ')}`.endsWith(` > ${typed}`)
  const isSame = ({ resource }: LockReport): boolean => endsSo(resource)
  const isPart = (lock: LockReport): boolean =>
    !isSame(lock) && (endsSo(recipeOf(lock)) || writeResource(recipeOf(lock)) === typed)
  const isTicket = (lock: LockReport): boolean => {
    const whole = { ...lock.resource, name: lock.resource.name.replace(/\/\d+$/, '') }
    const isNamed = endsSo(whole) || writeResource(whole) === typed
    return isNamed && !isSame(lock) && reservedFor(lock) === 'a hand-over ticket'
  }
  const isWanted = (lock: LockReport): boolean => isSame(lock) || isPart(lock) || isTicket(lock)
  const all = isTooLong(typed) ? [] : await findLocks(cluster, searchFor(typed), { isWanted })
  return {
    same: resourcesOf(all.filter(isSame)),
    parts: all.filter(isPart),
    tickets: resourcesOf(all.filter(isTicket)),
  }
}

export function isMarker(lock: LockReport): boolean {
  return reservedFor(lock) === 'a runOnce marker'
}

/** The name that the programmer gave: `exports` for the slot `exports/1`, `nightly` for the marker `nightly/ran`. */
function recipeOf(lock: LockReport): ResourceName {
  const { resource } = lock
  if (!isMarker(lock)) return semaphoreOf(lock) ?? resource
  return { ...resource, name: resource.name.slice(0, -'/ran'.length) }
}

function recipeAmong(
  parts: readonly LockReport[],
  typed: string,
  { space }: NamedLock,
  mayGuess: boolean,
): ResolvedLock | undefined {
  const exact = parts.filter(
    (lock) =>
      writeName(lock.resource.space) === (space ?? 'default') ||
      (space === undefined && writeResource(recipeOf(lock)) === typed),
  )
  const found = exact.length === 0 && mayGuess ? parts : exact
  const [first] = found
  if (first === undefined) return undefined
  const whole = theOnly(recipesOf(found), typed)
  const semaphore = semaphoreOf(first)
  return semaphore ? { ...whole, semaphore } : toResolved(first.resource)
}

/** A server-side substring filter for part of a printed name, unless the part may be encoded. */
function searchFor(part = ''): LockQueryFilter {
  const isPlain = part !== '' && !/hex:|text:|(^|[/ ])(h|he|hex|t|te|tex|text)$/.test(part)
  return isPlain ? { search: Buffer.from(part).subarray(0, 255), first: 1 } : { first: 1 }
}

async function findResources(
  cluster: Cluster,
  filter: LockQueryFilter,
  isWanted: (shown: string) => boolean,
): Promise<readonly ResourceName[]> {
  const locks = await findLocks(cluster, filter, {
    isWanted: ({ resource }) => resource.space !== '' && isWanted(writeResource(resource)),
  })
  return resourcesOf(locks)
}

function resourcesOf(locks: readonly Pick<LockReport, 'resource'>[]): readonly ResourceName[] {
  return [...new Map(locks.map(({ resource }) => [typedName(resource), resource])).values()]
}

function theOnly(resources: readonly ResourceName[], typed: string): ResolvedLock {
  const [only] = resources
  if (only !== undefined && resources.length === 1) return toResolved(only)
  const offered = resources.slice(0, OFFERED_MAX).map((one) => `  ${typedName(one)}`)
  throw usageError([`${typed} fits ${resources.length} locks. Name one, such as:`, ...offered])
}

function recipesOf(parts: readonly LockReport[]): readonly ResourceName[] {
  return resourcesOf(parts.map((lock) => ({ resource: recipeOf(lock) })))
}

function offerSlot(parts: readonly LockReport[], typed: string, terminal: Terminal): void {
  const slot = parts.find((lock) => semaphoreOf(lock) && !isAuxiliary(lock))
  if (slot) offer(`${typed} is a semaphore. It has a slot`, [slot.resource], terminal)
}

function offer(lead: string, others: readonly ResourceName[], terminal: Terminal): void {
  for (const other of others.slice(0, OFFERED_MAX)) {
    const resource = typedName(other)
    terminal.tell(`${lead} on ${writeResource(other)}. Name it as: ${resource}`, { resource })
  }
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
