/** Compatibility shims for programs written against an earlier release. */
import type { NodeSettings } from './node-settings.ts'
import { fieldOf } from './old-names.ts'
import { settings } from './setting.ts'

/** The settings of a node. Callers may predate a setting, so omitted ones take their defaults. */
export type GivenSettings = Pick<NodeSettings, 'name'> & Partial<NodeSettings>

export function withDefaults(given: GivenSettings): NodeSettings {
  const defaults = settings.flatMap(({ key, defaultValue }) =>
    defaultValue === undefined ? [] : [[fieldOf(key), defaultValue]],
  )
  return { ...Object.fromEntries(defaults), ...given }
}
