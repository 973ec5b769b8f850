import { openSync, writeSync } from 'node:fs'
import type { Event } from './event.ts'

export type HistoryWriter = (event: Event) => void

/** Appends each event to a file synchronously, so that a killed process loses none. */
export function openHistoryWriter(path: string): HistoryWriter {
  const file = openSync(path, 'a')
  return (event) => void writeSync(file, `${JSON.stringify(event)}\n`)
}
