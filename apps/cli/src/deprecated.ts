/** What this package keeps for programs that were written against an earlier release. */
import { createRequire } from 'node:module'
import type { Command } from 'commander'
import { addFlags, buildProgram, createProgram as create, type ProgramOptions } from './program.ts'

/** @deprecated Leave `json` out, and await the result. */
export function createProgram(options: ProgramOptions & { readonly json: boolean }): Command
/** The `holdfast` command. Each part is loaded when it is needed, because most commands need little. */
export function createProgram(options: ProgramOptions): Promise<Command>
export function createProgram(options: ProgramOptions): Command | Promise<Command> {
  if (options.json === undefined) return create(options)
  const { program, node } = buildProgram(options)
  addFlags(node, createRequire(import.meta.url)('@holdfast/node/internal/settings'))
  return program
}
