/**
 * The `holdfast` command, for use inside another command. The README describes it. `@holdfast/client` and
 * `@holdfast/node` do the work.
 */

export { createProgram, type ProgramOptions } from './program.ts'
