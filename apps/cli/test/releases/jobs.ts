/** The jobs that leave each kind of marker. A call has the options of `runOnce`, and the time on its machine. */
const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS
const DAY_MS = 24 * HOUR_MS

/**
 * The writer makes the calls in `runs`. Afterwards those in `done` must skip the job, and `due` must run it.
 * `isCutShort`: the program dies before it has removed the markers that it no longer needs.
 */
export function jobsAt(now: number) {
  const noon = Math.floor(now / DAY_MS) * DAY_MS + DAY_MS / 2
  const call = (options: object, at = now) => ({ options, at })
  const day = (ago: number, more = {}) => call({ everyMs: DAY_MS, ...more }, noon - ago * DAY_MS)
  const planned = (ago: number) => Math.floor(now / MINUTE_MS - ago) * MINUTE_MS
  const minute = (ago: number) => call({ tick: new Date(planned(ago)) }, planned(ago))
  const last = (length: number, callAt) =>
    Array.from({ length }, (_, at) => callAt(length - at - 1))
  const job = (name, runs, due, more = {}) => ({ name, runs, done: runs, due, ...more })
  const ticks = (name, tick, next, more = {}) =>
    job(name, [call({ tick, ...more })], call({ tick: next, ...more }))

  const time = planned(0)
  const spellings = Object.entries({
    date: new Date(time),
    number: time,
    utc: new Date(time).toISOString(),
    zone: `${new Date(time + 5.5 * HOUR_MS).toISOString().slice(0, 16)}+05:30`,
  })
  const inEachSpelling = spellings.map(([, tick]) => call({ tick }))
  const pause = (more = {}) => [
    [call({ atLeastMs: HOUR_MS, ...more })],
    call({ atLeastMs: HOUR_MS, ...more }, now + 2 * HOUR_MS),
    { done: [call({ atLeastMs: HOUR_MS, ...more }, now + HOUR_MS / 2)] },
  ]
  const takeOver = { takeOver: true }
  return [
    job('period', [day(0)], day(-1)),
    job('periods, which the next run merges', last(6, day), day(-1)),
    job('periods, merged', last(7, day), day(-1)),
    job('periods, merged twice', last(10, day), day(-1)),
    job('periods, merged in part', last(7, day), day(-1), { isCutShort: true }),
    job('periods, with one missed', [day(2), day(0)], day(1)),
    ...spellings.map(([spelling, tick]) =>
      job(`time as ${spelling}`, [call({ tick })], minute(-1), { done: inEachSpelling }),
    ),
    job('times, merged', last(105, minute), minute(-1), { done: [104, 102, 100, 0].map(minute) }),
    job('times, with one missed', [minute(2), minute(0)], minute(1)),
    ticks('named tick', '2027-01', '2027-02'),
    ticks('numbered tick', 41, 42),
    ticks('time without a zone', '2027-01-05T03:00', '2027-01-05T03:00Z'),
    ticks('time before 1970', new Date(-DAY_MS), new Date(-1)),
    job('atLeastMs', ...pause()),
    job('takeOver, atLeastMs', ...pause(takeOver)),
    job('takeOver, period', [day(0, takeOver)], day(-1, takeOver)),
    ticks('takeOver, time', time, planned(-1), takeOver),
    ticks('takeOver, named tick', 'first', 'second', takeOver),
    job('failed', [day(0)], day(-1), { fails: true }),
    job('of an owner', [day(0)], day(-1), { owner: 'team' }),
    ticks('Straße-鍵', 'März', 'April'),
    job(Uint8Array.of(0, 0xff, 0xfe), [day(0)], day(-1)),
    job('a name too long for a suffix'.padEnd(255, '.'), [day(0)], day(-1)),
    // It leaves only the marker by which `takeOver` probes for room.
    job('takeOver, unfinished', [day(0, takeOver)], day(0, takeOver), {
      done: [],
      fails: true,
      isCutShort: true,
    }),
  ]
}
