/** The file `left` of a fixture lists what the release has left, so a later writer may leave other things. */
import { readFileSync } from 'node:fs'

const HOUR_MS = 3_600_000

/** JSON, with tags for the types that it lacks. */
export function textOf(left: object): string {
  return JSON.stringify(left, function (key, value) {
    if (this[key] instanceof Date) return { $date: value }
    if (value instanceof Uint8Array) return { $bytes: value.toHex() }
    return typeof value === 'bigint' ? { $bigint: String(value) } : value
  })
}

function revive(key: string, value) {
  // The changelog says to delete these options.
  if (key === 'leaveMark' || key === 'returnEarly') return undefined
  if (value?.$date) return new Date(value.$date)
  if (value?.$bytes) return Uint8Array.fromHex(value.$bytes)
  return value?.$bigint ? BigInt(value.$bigint) : value
}

export function readLeft(folder: string) {
  const left = JSON.parse(readFileSync(`${folder}/left`, 'utf8'), revive)
  return left.jobs ? { ...left, hasKeys: true } : ofEarlyRelease(folder, left)
}

/** Up to 0.4.0 all programs left the same, and the list does not say what the release could store. */
function ofEarlyRelease(folder: string, { at, token, tickets, dueAt }) {
  const isSaved = folder.endsWith('single-stopped')
  // Before 1a3c78a2, tickets and markers were orphans. Only the shutdown of a single node saved orphans.
  const hasTickets = isSaved || !/290adb28|70b42f09|single-killed/.test(folder)
  // 290adb28 saved no lock of a running program, which its marker was.
  const hasMarker = hasTickets && !folder.includes('290adb28')
  const call = (at: number) => ({ at, options: { atLeastMs: HOUR_MS } })
  const job = { name: 'nightly', done: [call(dueAt)], due: call(dueAt + 2 * HOUR_MS) }
  return {
    at,
    token: BigInt(token),
    tickets: Object.entries(hasTickets ? tickets : {}).map(([name, ticket]) => ({ name, ticket })),
    jobs: hasMarker ? [job] : [],
    orphans: isSaved ? [{ name: 'orphan', value: 42n }] : [],
    ended: [],
  }
}
