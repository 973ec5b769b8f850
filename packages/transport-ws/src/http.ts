/** The module `node:http`. An `import` of it reads each of its getters, and so loads all of `fetch`, which slows each start. */
export function http(): typeof import('node:http') {
  return process.getBuiltinModule('node:http')
}
