/** Formats a deadlock's wait cycle as readable text of bounded size. */
import type { CycleStep } from '../model/events.ts'
import { cycleBytesMax, stepBytesMax, stepsMax } from '../protocol/deadlock-messages.ts'
import type { Step } from './cycles.ts'
import { formatParty } from './graph.ts'

/** Separates the lines of a cycle's description. */
export const cycleSeparator = '; '

/** Bytes that are reserved for the last line. */
const restBytes = 40

/** Describes a cycle, one step in each line. The last line counts the steps that do not fit. */
export function formatCycle(steps: readonly Step[]): readonly string[] {
  const lines = linesThatFit(steps)
  const rest = steps.length - lines.length
  return rest === 0 ? lines : [...lines, `and ${rest} more waits back to the first`]
}

/** The offset of each wait in the joined lines, and its lockspace. */
export function stepsOfCycle(steps: readonly Step[]): readonly CycleStep[] {
  let start = 0
  return linesThatFit(steps).map((line, index) => {
    const { party, space } = (steps[index] as Step).read.wait
    const at = start + Math.min(formatParty(party).length, line.length)
    start += line.length + cycleSeparator.length
    return space === undefined ? { at } : { at, space }
  })
}

function linesThatFit(steps: readonly Step[]): readonly string[] {
  const lines: string[] = []
  let bytes = 0
  for (const step of steps) {
    const line = truncate(formatStep(step), stepBytesMax)
    bytes += bytesOf(line) + cycleSeparator.length
    if (bytes > cycleBytesMax - restBytes || lines.length === stepsMax - 1) break
    lines.push(line)
  }
  return lines
}

function formatStep({ read, blocker }: Step): string {
  const { party, words } = read.wait
  return `${formatParty(party)} waits for ${words}, which ${formatParty(blocker.party)} ${blocker.words}`
}

/** Truncates a string to a number of UTF-8 bytes. */
function truncate(text: string, bytesMax: number): string {
  if (bytesOf(text) <= bytesMax) return text
  let end = 0
  for (let bytes = 3; bytes <= bytesMax; end += 1) bytes += bytesAt(text, end)
  return `${text.slice(0, end - 1)}…`
}

/** An upper bound on a string's size in UTF-8. */
export function bytesOf(text: string): number {
  let bytes = 0
  for (let index = 0; index < text.length; index += 1) bytes += bytesAt(text, index)
  return bytes
}

function bytesAt(text: string, index: number): number {
  const code = text.charCodeAt(index)
  if (code < 0x80) return 1
  return code < 0x800 ? 2 : 3
}
