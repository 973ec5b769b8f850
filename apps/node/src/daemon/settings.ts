/** The settings of a node, and their sources: flags, environment and a file. */
export type { Configuration, ConfigurationSources } from './configuration.ts'
export { readConfiguration } from './configuration.ts'
export type { NodeSettings, PeerSetting } from './node-settings.ts'
export type { SettingFlag } from './setting.ts'
export { flagOf, removedFlags, settingFlags, settings, variableOf } from './setting.ts'
