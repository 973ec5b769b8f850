/** The old names of settings, by their standard names. They keep working as flags, variables and keys. */
import type { NodeSettings } from './node-settings.ts'

const OLD_KEYS = {
  shutdownTimeoutMs: 'leaveMs',
  singleNodeOutageMs: 'aloneMs',
  secondaryClientToken: 'spareClientToken',
  secondaryPeerToken: 'sparePeerToken',
} as const

/** A name under which users give a setting. */
export type SettingKey = keyof NodeSettings | keyof typeof OLD_KEYS

const oldKeys = new Map<string, string>(Object.entries(OLD_KEYS))
const standardKeys = new Map([...oldKeys].map(([key, old]) => [old, key]))

/** The field of `NodeSettings`. It keeps the old name, because programs use that type. */
export function fieldOf(key: SettingKey): string {
  return oldKeys.get(key) ?? key
}

/** All names of a setting, the standard one first. */
export function namesOf(key: SettingKey): readonly string[] {
  return oldKeys.has(key) ? [key, fieldOf(key)] : [key]
}

/** Translates a message about fields into one about settings. */
export function withStandardNames(message: string): string {
  return message.replace(/\w+/g, (word) => standardKeys.get(word) ?? word)
}
