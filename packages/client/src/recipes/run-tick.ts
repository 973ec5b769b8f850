/**
 * Reads the tick of a run. Rule: one time is one run, however it is spelled. A text is a time only if it has a zone,
 * because machines differ in theirs.
 */
// biome-ignore-all lint/style/noRestrictedGlobals: `Date` parses here, and reads no clock.

/** The planned time of a run, or its name. */
export type Tick = Date | number | string

/** ISO 8601 and RFC 3339, also as SQL, git, Python, Go and Temporal print them. */
const ISO_TIME =
  /^(\d{4})-?(\d\d)-?(\d\d)[T ](\d\d):?(\d\d)(?::?(\d\d)(?:[.,](\d+))?)? ?(?:Z|UTC|GMT|([+-]\d\d):?(\d\d)?)(?: [A-Z]{3,5}| [+-]\d+|\[[\w/+:-]+\])?$/i
/** As in mail and HTTP, and as `String(date)` gives it. `Date.parse` alone would also find a time in many names. */
const WRITTEN_TIME =
  /^([A-Z][a-z]{2},? )?(\d\d? [A-Z][a-z]{2}|[A-Z][a-z]{2} \d\d) \d{4} \d\d:\d\d(:\d\d)? (GMT|UTC|(GMT)?[+-]\d{4})( \(.+\))?$/
/** The only text that release 0.5.0 reads as a time. */
const FORMER_TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:\d\d)$/

/** As `Date.now()` counts. `NaN` for a name, or the number of a run. */
export function timeOfTick(tick: Tick): number {
  if (typeof tick === 'object') return tick.getTime()
  if (typeof tick === 'number') return tick >= 1e12 && tick < 1e13 ? Math.floor(tick) : Number.NaN
  const text = tick.trim()
  if (/^[1-9]\d{12}(\.\d+)?$/.test(text)) return Math.floor(Number(text))
  if (WRITTEN_TIME.test(text)) return Date.parse(text)
  const parts = ISO_TIME.exec(text)
  if (parts === null) return Number.NaN
  const [, year, month, day, hour, minute, second = '00', part = '0', ...zone] = parts
  const offset = `${zone[0] ?? '+00'}:${zone[1] ?? '00'}`
  return Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}.${part}${offset}`)
}

/** True if release 0.5.0 takes this time for a name. */
export function wasName(time: Tick): boolean {
  return typeof time === 'string' && !FORMER_TIME.test(time)
}
