/** In the CommonJS form of a package, these take the place of what CommonJS or Jest's jsdom lacks. */
import { pathToFileURL } from 'node:url'
import { deserialize, serialize } from 'node:v8'

export { TextDecoder, TextEncoder } from 'node:util'

export const importMeta = { url: pathToFileURL(__filename).href }

/** @type {(value: unknown) => unknown} */
export const structuredClone = (value) => deserialize(serialize(value))
