/** Merges flags, environment variables and the configuration file into validated node settings. */
import { existsSync } from 'node:fs'
import { encodingFault, nearestName, readVariables } from '@holdfast/primitives/internal'
import { defaultName } from '@holdfast/store/internal/own-place'
import * as z from 'zod'
import { missingOptions, storeOptionErrors } from '../options/check-options.ts'
import { validationErrors } from '../options/validation-errors.ts'
import { type Diagnostics, type Entry, normalizeKey, readEntries } from './config-file.ts'
import type { NodeSettings } from './node-settings.ts'
import { fieldOf, namesOf, withStandardNames } from './old-names.ts'
import { flagOf, type Setting, settingFlags, settings, variableOf } from './setting.ts'

/** The sources of settings, highest precedence first: flags, environment, file, defaults. */
export interface ConfigurationSources {
  /** The flags by their keys, as text. */
  readonly flags: Readonly<Record<string, string | undefined>>
  readonly environment: Readonly<Record<string, string | undefined>>
  /** The content of the configuration file, and its name for messages. */
  readonly file?: { readonly name: string; readonly text: string }
}

/** The resolved settings, or the validation errors. */
export type Configuration =
  /** `warnings` has one message for each input that is ignored. */
  | { readonly ok: true; readonly settings: NodeSettings; readonly warnings?: readonly string[] }
  /** Validation errors: one message each, naming the key, the source and the fix. */
  | { readonly ok: false; readonly faults: readonly string[] }

/** Variables that only other commands read. A node often shares its environment with them. */
const CLIENT_VARIABLES = [
  'HOLDFAST_ACCESS_TOKEN',
  'HOLDFAST_ACCESS_TOKEN_FILE',
  'HOLDFAST_ADDRESS',
  'HOLDFAST_AGENT',
  'HOLDFAST_CLIENT_SETTINGS',
]
/** Variables that `holdfast run` sets for its child process, which may be a node. */
const RUN_VARIABLES = ['HOLDFAST_LOCK', 'HOLDFAST_RUN', 'HOLDFAST_TOKEN']

/** Merges the sources by precedence, and validates the resulting settings. */
export function readConfiguration({
  flags,
  environment,
  file,
}: ConfigurationSources): Configuration {
  const diagnostics: Diagnostics = { faults: [], warnings: [] }
  const { faults, warnings } = diagnostics
  const entries = file === undefined ? [] : readEntries(file, diagnostics)
  if (entries === undefined) return { ok: false, faults }
  const variables = readVariables(environment)
  faults.push(...unknownKeys(entries))
  checkVariables(Object.keys(variables), diagnostics)
  const values: Record<string, unknown> = {}
  const absent = new Set<string>()
  const firstOfSettings = faults.length
  for (const setting of settings) {
    const given = find(setting, { flags, environment: variables }, entries)
    const value =
      given.length === 0 ? setting.defaultValue : agreedValue(given, setting, diagnostics)
    if (value !== undefined) values[fieldOf(setting.key)] = value
    if (given.length === 0) absent.add(setting.key)
  }
  if (absent.has('name') && (absent.has('store') || values['exclusiveName'] === true)) {
    faults.splice(
      firstOfSettings,
      0,
      `name is missing: give ${flagOf('name')} NAME, ${variableOf('name')} or "name"`,
    )
  }
  if (faults.length > 0) return { ok: false, faults }
  const given = { ...defaultsOnStore(absent), ...values } as unknown as NodeSettings
  // All nodes may have the same list of peers, which then includes the node itself.
  const complete = { ...given, peers: given.peers.filter(({ node }) => node !== given.name) }
  checkTogether(complete, diagnostics)
  if (faults.length > 0) return { ok: false, faults }
  return { ok: true, settings: complete, ...(warnings.length === 0 ? {} : { warnings }) }
}

function defaultsOnStore(absent: ReadonlySet<string>): Partial<NodeSettings> {
  if (absent.has('store')) return {}
  return {
    name: defaultName(),
    chosenByNode: (['host', 'port'] as const).filter((key) => absent.has(key)),
  }
}

/** The entries of the first source that has the setting: one for each name under which it is given there. */
function find(
  setting: Setting,
  { flags, environment }: ConfigurationSources,
  entries: readonly Entry[],
): readonly Entry[] {
  const inFlags = (key: string): Entry => {
    const value = setting.isSwitch && flags[key] === '' ? true : flags[key]
    return { key, value, location: `the flag ${flagOf(key)}` }
  }
  const inVariables = (key: string): Entry => {
    const variable = variableOf(key)
    return { key, value: environment[variable], location: `the variable ${variable}` }
  }
  const inFile = (key: string): Entry => {
    const found = entries.findLast((entry) => normalizeKey(entry.key) === normalizeKey(key))
    return { key, value: found?.value, location: found?.location ?? '' }
  }
  const bySource = [inFlags, inVariables, inFile].map((source) =>
    namesOf(setting.key)
      .map(source)
      .filter(({ value }) => value !== undefined),
  )
  return bySource.find((given) => given.length > 0) ?? []
}

/** The error for two different values shows neither, because they may be secrets. */
function agreedValue(given: readonly Entry[], setting: Setting, diagnostics: Diagnostics): unknown {
  const values = given
    .map((entry) => valueIn(entry, setting, diagnostics))
    .filter((value) => value !== undefined)
  if (new Set(values).size > 1) {
    const where = given.map(({ location }) => location).join(' and ')
    diagnostics.faults.push(
      `${setting.key} and its old name ${fieldOf(setting.key)} differ in ${where}; give only one`,
    )
  }
  return values[0]
}

/** Returns `undefined` after recording a validation error. */
function valueIn(
  { key, value, location }: Entry,
  setting: Setting,
  { faults }: Diagnostics,
): unknown {
  const { schema, read, isSwitch } = setting
  const isListOfTexts = key === 'peers' && [value].flat().every((peer) => typeof peer === 'string')
  const isTyped =
    typeof value === 'string' || isListOfTexts || (isSwitch && typeof value === 'number')
  const text = isTyped ? String(value) : undefined
  const parsed = text === undefined ? value : (read(text) ?? text)
  // Accept a wrongly encoded path if it exists: an earlier run may have created that directory.
  const encoding = text === undefined ? undefined : encodingFault(text)
  if (encoding !== undefined && !existsSync(text ?? '')) {
    faults.push(`${key}: the value in ${location} ${encoding}`)
    return undefined
  }
  const { success, data } = schema.safeParse(parsed, { jitless: true })
  if (!success)
    faults.push(...validationErrors(z.object({ [key]: schema }), { [key]: parsed }, key, location))
  return data
}

function unknownKeys(entries: readonly Entry[]): readonly string[] {
  const keys = settings.map(({ key }) => key)
  return entries
    .filter((entry) =>
      settingFlags.every(({ key }) => normalizeKey(key) !== normalizeKey(entry.key)),
    )
    .map(({ key, location }) => `${key}: unknown in ${location}${hint(key, keys)}`)
}

/** A misspelt name is an error, because the node would otherwise start without its data directory or CA. */
function checkVariables(names: readonly string[], { faults, warnings }: Diagnostics): void {
  const known = [...settings.map(({ key }) => variableOf(key)), 'HOLDFAST_CONFIG']
  const accepted = [...known, ...settingFlags.map(({ key }) => variableOf(key))]
  const isUnderRun = names.includes('HOLDFAST_LOCK')
  for (const name of names) {
    if (accepted.includes(name) || (isUnderRun && RUN_VARIABLES.includes(name))) continue
    if (CLIENT_VARIABLES.includes(name) || RUN_VARIABLES.includes(name)) {
      warnings.push(`${name}: a node does not read this variable; see holdfast node --help`)
    } else {
      const diagnostics = name.startsWith('HOLDFAST_') ? faults : warnings
      diagnostics.push(`${name}: unknown variable${hint(name, [...known, ...CLIENT_VARIABLES])}`)
    }
  }
}

function hint(name: string, known: readonly string[]): string {
  const nearest = nearestName(name, known)
  return nearest === undefined ? '; remove it' : `; did you mean ${nearest}?`
}

function checkTogether(given: NodeSettings, { faults, warnings }: Diagnostics): void {
  const hasTls = (given.tlsCert ?? given.tlsKey) !== undefined
  const hasPeerToken = (given.peerToken ?? given.peerTokenFile) !== undefined
  const tls = `${flagOf('tlsCert')} FILE and ${flagOf('tlsKey')} FILE`
  const hasStore = given.store !== undefined
  faults.push(
    ...storeOptionErrors(given).map(withStandardNames),
    ...missingOptions(
      { ...given, hasTls: hasTls || hasStore, hasPeerToken: hasPeerToken || hasStore },
      { peerToken: variableOf('peerToken'), tls },
    ),
  )
  if ((given.tlsCert === undefined) !== (given.tlsKey === undefined)) {
    faults.push('tlsCert and tlsKey: give both or none')
  }
  if (!hasTls && given.tlsCa !== undefined) {
    warnings.push('tlsCa: counts for nothing without tlsCert and tlsKey')
  }
  for (const key of ['clientToken', 'peerToken'] as const) {
    if (given[key] === undefined || given[`${key}File`] === undefined) continue
    warnings.push(`${key}File: is not read, because ${key} is given, too`)
  }
}
