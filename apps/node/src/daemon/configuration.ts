/** Merges flags, environment variables and the configuration file into validated node settings. */
import { existsSync } from 'node:fs'
import { encodingFault, nearestName, readVariables } from '@holdfast/primitives/internal'
import { defaultName } from '@holdfast/store/internal/own-place'
import * as z from 'zod'
import { missingOptions, storeOptionErrors } from '../options/check-options.ts'
import { validationErrors } from '../options/validation-errors.ts'
import { type Diagnostics, type Entry, normalizeKey, readEntries } from './config-file.ts'
import type { NodeSettings } from './node-settings.ts'
import { flagOf, REMOVED_SETTINGS, type Setting, settings, variableOf } from './setting.ts'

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
  const sources = { flags, environment: variables }
  faults.push(...removedSettings(sources, entries), ...unknownKeys(entries))
  checkVariables(Object.keys(variables), diagnostics)
  const values: Record<string, unknown> = {}
  const absent = new Set<string>()
  const firstOfSettings = faults.length
  for (const setting of settingsFor(find('transport', sources, entries))) {
    const given = find(setting.key, sources, entries)
    const value = given === undefined ? setting.defaultValue : valueIn(given, setting, diagnostics)
    if (value !== undefined) values[setting.key] = value
    if (given === undefined) absent.add(setting.key)
  }
  if (absent.has('name') && (absent.has('store') || values['exclusiveName'] === true)) {
    faults.splice(
      firstOfSettings,
      0,
      `name is missing: give ${flagOf('name')} NAME, ${variableOf('name')} or "name"`,
    )
  }
  faults.push(...transportErrors(absent))
  if (faults.length > 0) return { ok: false, faults }
  const given = { ...defaultsOnStore(absent), ...values } as unknown as NodeSettings
  // All nodes may have the same list of peers, which then includes the node itself.
  const complete = { ...given, peers: given.peers.filter(({ node }) => node !== given.name) }
  checkTogether(complete, diagnostics)
  if (faults.length > 0) return { ok: false, faults }
  return { ok: true, settings: complete, ...(warnings.length === 0 ? {} : { warnings }) }
}

function settingsFor(transport: Entry | undefined): readonly Setting[] {
  if (transport === undefined) return settings
  return settings.map((one) => ({ ...one, schema: one.customSchema ?? one.schema }))
}

function transportErrors(absent: ReadonlySet<string>): readonly string[] {
  if (absent.has('transport'))
    return absent.has('transportOptions') ? [] : ['transportOptions: needs a transport']
  return ['host', 'port', 'socketPath', 'tlsCert', 'tlsKey', 'tlsCa']
    .filter((key) => !absent.has(key))
    .map((key) => `${key}: a custom transport does not use it; see transportOptions`)
}

function defaultsOnStore(absent: ReadonlySet<string>): Partial<NodeSettings> {
  if (absent.has('store')) return {}
  return {
    name: defaultName(),
    chosenByNode: (['host', 'port'] as const).filter((key) => absent.has(key)),
  }
}

/** The entry of the first source that has the setting. */
function find(
  key: string,
  { flags, environment }: ConfigurationSources,
  entries: readonly Entry[],
): Entry | undefined {
  const inFile = entries.findLast((entry) => normalizeKey(entry.key) === normalizeKey(key))
  return [
    { key, value: flags[key], location: `the flag ${flagOf(key)}` },
    { key, value: environment[variableOf(key)], location: `the variable ${variableOf(key)}` },
    { key, value: inFile?.value, location: inFile?.location ?? '' },
  ].find(({ value }) => value !== undefined)
}

function removedSettings(sources: ConfigurationSources, entries: readonly Entry[]): string[] {
  return [...REMOVED_SETTINGS].flatMap(([key, next]) => {
    const location = find(key, sources, entries)?.location
    const step = next ? `use ${flagOf(next)}, ${variableOf(next)} or "${next}"` : 'remove it'
    return location === undefined
      ? []
      : `${key}: no longer a setting, but given in ${location}; ${step}`
  })
}

/** Returns `undefined` after recording a validation error. */
function valueIn(
  { key, value: given, location }: Entry,
  setting: Setting,
  { faults }: Diagnostics,
): unknown {
  const { schema, read, isSwitch } = setting
  const value = isSwitch && given === '' && location.startsWith('the flag') ? true : given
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
      [...keys, ...REMOVED_SETTINGS.keys()].every(
        (key) => normalizeKey(key) !== normalizeKey(entry.key),
      ),
    )
    .map(({ key, location }) => `${key}: unknown in ${location}${hint(key, keys)}`)
}

/** A misspelt name is an error, because the node would otherwise start without its data directory or CA. */
function checkVariables(names: readonly string[], { faults, warnings }: Diagnostics): void {
  const known = [...settings.map(({ key }) => variableOf(key)), 'HOLDFAST_CONFIG']
  const accepted = [...known, ...[...REMOVED_SETTINGS.keys()].map(variableOf)]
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
  const aloneMs = given.singleNodeOutageMs
  faults.push(
    ...storeOptionErrors({ ...given, ...(aloneMs !== undefined && { aloneMs }) }).map((error) =>
      error.replaceAll('aloneMs', 'singleNodeOutageMs'),
    ),
    ...missingOptions(
      { ...given, hasTls: hasTls || hasStore, hasPeerToken: hasPeerToken || hasStore },
      { peerToken: variableOf('peerToken'), tls },
    ),
  )
  if (given.serviceAddress !== undefined && !hasStore) faults.push('serviceAddress: needs a store')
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
