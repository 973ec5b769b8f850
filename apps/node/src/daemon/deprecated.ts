/** What this package keeps for programs that were written against an earlier release. */
import type { NodeSettings } from './node-settings.ts'
import { settings } from './setting.ts'

/** The settings of a node. A program may be older than a setting, which then has its default. */
export type GivenSettings = Pick<NodeSettings, 'name'> & Partial<NodeSettings>

export function withDefaults(given: GivenSettings): NodeSettings {
  const defaults = settings.flatMap(({ key, defaultValue }) =>
    defaultValue === undefined ? [] : [[key, defaultValue]],
  )
  return { ...Object.fromEntries(defaults), ...given }
}
