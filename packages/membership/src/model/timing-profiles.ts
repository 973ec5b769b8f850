import {
  DURATION_FIELDS,
  type MembershipTiming,
  OPTIONAL_FIELDS,
  RHO_DEFAULT,
  RHO_LEGACY,
  TIMING_DEFAULT,
  TIMING_FAST,
  TIMING_WAN,
  timingText,
} from './timing.ts'

/** The named timing profiles. */
export const TIMINGS: Readonly<Record<'default' | 'fast' | 'wan', MembershipTiming>> = {
  default: TIMING_DEFAULT,
  fast: TIMING_FAST,
  wan: TIMING_WAN,
}

const FIELDS: readonly string[] = [...DURATION_FIELDS, 'rho', ...OPTIONAL_FIELDS]

/** Formats a timing as the closest profile plus the fields that differ, as in `wan promiseMs=15000`. */
export function nameTiming(timing: MembershipTiming): string {
  const names = Object.entries(TIMINGS).map(([name, known]) => [
    name,
    ...differences(timing, known),
  ])
  const [shortest = []] = names.sort((a, b) => a.length - b.length)
  return shortest.join(' ')
}

/**
 * The admin command that gives a 0.2.0 cluster the current bound on clock drift; `undefined` for other
 * clusters.
 */
export function driftUpgradeCommand(timing: MembershipTiming): string | undefined {
  if (timing.rho !== RHO_LEGACY) return undefined
  return `timing ${nameTiming({ ...timing, rho: RHO_DEFAULT })} rho=${RHO_DEFAULT}`
}

function differences(timing: MembershipTiming, from: MembershipTiming): readonly string[] {
  const known = timingText(from).split(' ')
  return timingText(timing)
    .split(' ')
    .filter((token) => !known.includes(token))
}

/**
 * Parses a profile name and `field=value` overrides; `undefined` on a syntax error. `checkTiming` validates
 * the values.
 */
export function parseTiming([name = '', ...changes]: readonly string[]):
  | MembershipTiming
  | undefined {
  const known = Object.hasOwn(TIMINGS, name) ? TIMINGS[name as keyof typeof TIMINGS] : undefined
  if (known === undefined) return undefined
  const changed = new Map<string, number>()
  for (const change of changes) {
    const [field = '', value = '', ...rest] = change.split('=')
    if (!FIELDS.includes(field) || value === '' || rest.length > 0) return undefined
    if (Number.isNaN(Number(value))) return undefined
    changed.set(field, Number(value))
  }
  return { ...known, ...Object.fromEntries(changed) }
}
