import { openSync, writeSync } from 'node:fs'
import type { Event } from './event.ts'

export type Pen = (event: Event) => void

/** Appends each event to a file synchronously, so that a killed process loses none. */
export function openPen(path: string): Pen {
  const file = openSync(path, 'a')
  return (event) => void writeSync(file, `${JSON.stringify(event)}\n`)
}
