/**
 * @deprecated Use `@holdfast/session/wire`.
 * @module
 */
export type { Read, WireOptions, WireReader, WireWriter } from '@holdfast/session/wire'
export {
  createCallReader,
  createCallWriter,
  createEventReader,
  createEventWriter,
} from '@holdfast/session/wire'
