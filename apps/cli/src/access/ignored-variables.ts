import { nearestName, readVariables } from '@holdfast/primitives/internal'

/** Set by `holdfast run` for its child command, which may call `holdfast` again. */
const RUN_VARIABLES = ['HOLDFAST_LOCK', 'HOLDFAST_RUN', 'HOLDFAST_TOKEN']
/** Programs in other languages read this one, and no command does. */
const AGENT_VARIABLE = 'HOLDFAST_AGENT'

/**
 * A warning about Holdfast variables that are set but that this command does not read, or `undefined` if
 * there are none.
 */
export function ignoredVariables(
  environment: Readonly<Record<string, string | undefined>>,
  read: readonly string[],
): string | undefined {
  const given = Object.keys(readVariables(environment))
  const known = given.includes('HOLDFAST_LOCK') ? [...read, ...RUN_VARIABLES] : read
  const ignored = given.filter((name) => !known.includes(name) && name !== AGENT_VARIABLE)
  if (ignored.length === 0) return undefined
  const descriptions = ignored.map((name) => {
    const meant = suggestionFor(name, read)
    return meant === undefined ? name : `${name} (did you mean ${meant}?)`
  })
  return `this command does not read ${descriptions.join(', ')}`
}

function suggestionFor(name: string, read: readonly string[]): string | undefined {
  // Strip the common prefix, which would make all names look similar.
  const endOf = (whole: string): string => whole.toUpperCase().replace(/^\W*HOLDFAST./, '')
  const nearest = nearestName(endOf(name), read.map(endOf))
  return (
    read.find((one) => endOf(one) === nearest) ??
    read.find((one) => one.includes(`_${endOf(name)}`))
  )
}
