import { readFileSync } from 'node:fs'

/** One change of a source, as Stryker reports it. Lines and columns count from 1. */
export interface Mutant {
  readonly status: string
  readonly replacement: string
  readonly location: Range
}

interface Range {
  readonly start: Place
  readonly end: Place
}

interface Place {
  readonly line: number
  readonly column: number
}

export interface MutatedFile {
  readonly source: string
  readonly mutants: readonly Mutant[]
}

export function readReport(path: string): Readonly<Record<string, MutatedFile>> {
  return (JSON.parse(readFileSync(path, 'utf8')) as { files: Record<string, MutatedFile> }).files
}

/** What the mutant replaces. */
export function originalOf({ source }: MutatedFile, { location }: Mutant): string {
  const fromZero = ({ line, column }: Place): Place => ({ line: line - 1, column: column - 1 })
  const [start, end] = [fromZero(location.start), fromZero(location.end)]
  return source.slice(offsetOf(source, start), offsetOf(source, end))
}

/** Here lines and columns count from 0, as while Stryker works. */
export function replaceIn(source: string, { start, end }: Range, replacement: string): string {
  return (
    source.slice(0, offsetOf(source, start)) + replacement + source.slice(offsetOf(source, end))
  )
}

function offsetOf(source: string, { line, column }: Place): number {
  const before = source.split('\n').slice(0, line)
  return before.reduce((sum, text) => sum + text.length + 1, 0) + column
}
