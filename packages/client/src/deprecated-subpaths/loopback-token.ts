/**
 * @deprecated Use `@holdfast/transport-ws`.
 * @module
 */
export { loopbackPort, publishLoopbackToken, readLoopbackToken } from '@holdfast/transport-ws'
