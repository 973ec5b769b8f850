/** The calls and events of the engine, without the engine. */
export type { EngineEvent } from './model/events.ts'
export { lockModes } from './model/lock-mode.ts'
export { nameOfBytes, nameOfText, textOfName } from './model/names.ts'
