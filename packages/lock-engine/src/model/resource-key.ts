/**
 * One string for each resource: the lockspace and the names from the root down, each after one character that is
 * its length. So two different paths never have the same key, whatever bytes they have. The key of a resource
 * begins with the keys of all resources above it.
 */
import { levelsMax, nameBytesMax, pathBytesMax } from './limits.ts'
import type { ResourceName } from './messages.ts'

export type ResourceKey = string
/** A resource without a parent, in whichever form is at hand. */
export type Root = ResourceKey | ResourceName

/** The most characters of a key: the names of a path, and one character before each. */
export const keyLengthMax: number = pathBytesMax + levelsMax + 1

/** Finds a character that is no byte. V8 reads no string of bytes for it. */
const WIDE = /[\u0100-\uffff]/

/** The key of a resource without a parent. */
export function keyOf({ space, name }: ResourceName): ResourceKey {
  return encoded(space) + encoded(name)
}

export function keyBelow(parent: ResourceKey, name: string): ResourceKey {
  return parent + encoded(name)
}

/** The key of a resource as a report names it. */
export function keyOfPath({ space, path = [], name }: ResourceName): ResourceKey {
  return [space, ...path, name].map(encoded).join('')
}

function encoded(name: string): string {
  return String.fromCharCode(name.length) + name
}

/** `fnv1a(keyOf(resource))`. V8 would have to copy the parts of that key before it could read it. */
export function hashOfRoot({ space, name }: ResourceName): number {
  return hashOfName(name, hashOfName(space, 0x811c9dc5)) >>> 0
}

/** Continues an FNV-1a hash with one name of a key. */
export function hashOfName(name: string, before: number): number {
  let hash = Math.imul(before ^ name.length, 0x01000193)
  for (let at = 0; at < name.length; at += 1)
    hash = Math.imul(hash ^ name.charCodeAt(at), 0x01000193)
  return hash
}

export function nameOf(key: ResourceKey): ResourceName {
  const [space = '', ...names] = namesIn(key)
  const name = names.at(-1) ?? ''
  return names.length < 2 ? { space, name } : { space, name, path: names.slice(0, -1) }
}

/** The key of the root of the tree. The root decides which node masters the tree. */
export function rootOf(key: ResourceKey): ResourceKey {
  const name = 1 + key.charCodeAt(0)
  const end = name + 1 + key.charCodeAt(name)
  return end === key.length ? key : key.slice(0, end)
}

/** The resource one level above; `undefined` for a root. */
export function keyAbove(key: ResourceKey): ResourceKey | undefined {
  let last = 0
  let names = 0
  for (let at = 0; at < key.length; names += 1) {
    last = at
    at += 1 + key.charCodeAt(at)
  }
  return names > 2 ? key.slice(0, last) : undefined
}

/** True when the bytes are a part of `space/root > below`. */
export function hasInName({ space, path, name }: ResourceName, bytes: string): boolean {
  return `${space}/${path === undefined ? name : [...path, name].join(' > ')}`.includes(bytes)
}

export function spaceOf(key: ResourceKey): string {
  return key.slice(1, 1 + key.charCodeAt(0))
}

function namesIn(key: ResourceKey): string[] {
  const names: string[] = []
  for (let at = 0; at < key.length;) {
    const end = at + 1 + key.charCodeAt(at)
    names.push(key.slice(at + 1, end))
    at = end
  }
  return names
}

/** True for the keys that `keyOf` and `keyBelow` make. Only the engine's own lockspace has an empty name. */
export function isKey(value: unknown): value is ResourceKey {
  if (typeof value !== 'string' || value.length > keyLengthMax) return false
  if (WIDE.test(value)) return false
  let names = 0
  let at = 0
  for (; at < value.length; names += 1) {
    const length = value.charCodeAt(at)
    if (length === 0 && names > 0) return false
    at += 1 + length
  }
  return at === value.length && names >= 2 && names <= levelsMax + 1
}

/**
 * Checks only the shape of a call's `resource`, not the names in it. Returns an error message or `undefined`.
 */
export function resourceError(resource: unknown): string | undefined {
  const { space, name } = (resource ?? {}) as Partial<ResourceName>
  if (typeof space === 'string' && typeof name === 'string') return undefined
  return 'resource: give the names of the lockspace and of the resource, as text'
}

/** Validates a name. Returns an error message or `undefined`. */
export function nameError(resource: ResourceName): string | undefined {
  return bytesError('lockspace name', resource.space) ?? bytesError('resource name', resource.name)
}

/** Validates the name of a child of `parent`. Returns an error message or `undefined`. */
export function childNameError(parent: ResourceKey, name: string): string | undefined {
  const error = bytesError('resource name', name)
  if (error !== undefined) return error
  const names = namesIn(parent)
  if (names.length > levelsMax) return `a resource tree has at most ${levelsMax} levels`
  if (names.join('').length + name.length > pathBytesMax) {
    return `a lockspace and all names of a path have at most ${pathBytesMax} bytes together`
  }
  return undefined
}

function bytesError(what: string, name: string): string | undefined {
  if (name.length === 0) return `a ${what} is empty: it needs 1 to ${nameBytesMax} bytes`
  if (name.length > nameBytesMax) {
    return `a ${what} has at most ${nameBytesMax} bytes, this one ${name.length}`
  }
  if (WIDE.test(name)) return `a ${what} is bytes, one character U+0000 to U+00FF each`
  return undefined
}

/**
 * Formats a key for display: `orders/a`, or `orders/a > b` for a child. Escapes unprintable bytes, and also
 * slashes in the lockspace name, because a node parses that name from the result for access control.
 */
export function showKey(key: ResourceKey): string {
  const [space = '', ...names] = namesIn(key)
  const path = names.map((name) => escaped(name, /[^\x20-\x7e]/g)).join(' > ')
  return `${escaped(space, /[^\x20-\x7e]|[/\\]/g)}/${path}`
}

function escaped(name: string, bytes: RegExp): string {
  return name.replaceAll(bytes, (byte) => {
    return `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`
  })
}
