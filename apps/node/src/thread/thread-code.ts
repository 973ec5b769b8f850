const entry = import.meta.url.replace(/[^/]*(\.\w+)(\?.*)?$/, 'node-thread$1')

/** The script of the node's thread. In the published package, it is all of `node-thread.ts` in one bundle. */
export const threadCode = (): string => `import(${JSON.stringify(entry)})`
