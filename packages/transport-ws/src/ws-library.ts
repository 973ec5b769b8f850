import * as ws from 'ws'

/**
 * The library `ws`. Bun puts its own in the place of that name. That one has no limits and hides the socket, so under
 * Bun the library is loaded by its path. In the published package, a copy of the library takes the place of this file.
 */
export function wsLibrary(): Pick<typeof ws, 'WebSocket' | 'WebSocketServer'> {
  if (process.versions['bun'] === undefined) return ws
  try {
    const load = process.getBuiltinModule('node:module').createRequire(import.meta.url)
    return load(load.resolve('ws/package.json').replace(/package\.json$/, 'index.js'))
  } catch (cause) {
    const advice = 'install it, and tell your bundler that the packages of Holdfast are external'
    throw new Error(`under Bun, Holdfast needs the package ws in node_modules: ${advice}`, {
      cause,
    })
  }
}
