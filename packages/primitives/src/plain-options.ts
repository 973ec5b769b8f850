/**
 * Turns any object of options into an object literal. A spread or a `for ... in` would silently lose the getters and
 * methods of a class, and a spread also loses inherited fields. So each public call takes its options through here.
 */
import { type Check, expectationOf } from './checks.ts'
import { visible } from './escape-text.ts'
import { nearestName } from './nearest-name.ts'

/** Each option of a call. One that is an object of options itself, or a list of them, has their names. */
export type OptionNames = ReadonlyMap<string, OptionNames | undefined>

/** `flat` has names between spaces. */
export function optionNames(
  flat: string,
  nested: Readonly<Record<string, OptionNames>> = {},
): OptionNames {
  const names = flat.match(/\S+/g) ?? []
  return new Map([...names.map((name) => [name, undefined] as const), ...Object.entries(nested)])
}

const ofChecks = new WeakMap<Check, OptionNames>()

/** The names of a check from `isShape`. */
export function optionNamesOf(check: Check): OptionNames {
  let names = ofChecks.get(check)
  if (names !== undefined) return names
  const inner = (field: Check) => expectationOf(field)?.fields && optionNamesOf(field)
  const fields = Object.entries(expectationOf(check)?.fields ?? {})
  names = new Map(fields.map(([name, field]) => [name, inner(field)]))
  ofChecks.set(check, names)
  return names
}

/**
 * Copies the named options, and all enumerable fields, so that a later check refuses the unknown ones. A method keeps
 * its `this`. What is no object stays as it is.
 */
export function plainOptions<Options>(given: Options, names: OptionNames): Options {
  if (typeof given !== 'object' || given === null) return given
  if (Array.isArray(given)) return given.map((one) => plainOptions(one, names)) as Options
  return copyOf(given as Fields, names) as Options
}

/** The error text for the first option that `call` does not have. One that is `undefined` counts as not given. */
export function unknownOption(
  options: object,
  names: OptionNames,
  call: string,
): string | undefined {
  for (const name in options) {
    if (names.has(name) || (options as Fields)[name] === undefined) continue
    const nearest = nearestName(name, [...names.keys()])
    const advice = nearest === undefined ? 'leave it out' : `did you mean ${nearest}?`
    return `${visible(name)}: unknown in ${call}; ${advice}`
  }
  return undefined
}

/** As `plainOptions`, but throws `TypeError` for an option that `call` does not have. */
export function knownOptions<Options>(given: Options, names: OptionNames, call: string): Options {
  if (typeof given !== 'object' || given === null)
    throw new TypeError(`the options of ${call} must be an object`)
  const options = plainOptions(given, names)
  const fault = unknownOption(options, names, call)
  if (fault !== undefined) throw new TypeError(fault)
  return options
}

/** For a call without options, to which JavaScript may still pass some. Throws `TypeError` for any. */
export function assertNoOptions(given: unknown, call: string): void {
  if (typeof given === 'object' && given !== null) knownOptions(given, new Map(), call)
}

type Fields = Record<string, unknown>

function copyOf(source: Fields, names: OptionNames): Fields {
  const copy = { ...source }
  for (const key in source) if (!Object.hasOwn(copy, key)) copy[key] = source[key]
  for (const [name, inner] of names) {
    const value = Object.hasOwn(copy, name) ? copy[name] : source[name]
    if (value === undefined) continue
    if (typeof value === 'function' && !Object.hasOwn(source, name)) copy[name] = value.bind(source)
    else copy[name] = inner ? plainOptions(value, inner) : value
  }
  return copy
}
