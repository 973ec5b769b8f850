/** Bun 1.3 and Deno 2.8 lose the messages that a thread gets while it loads, so `connect` would never settle. */
const OLDEST = { Bun: '1.5', Deno: '2.9' }

/** Throws under a runtime that cannot run the thread of the connections. */
export function checkRuntime(versions: NodeJS.Dict<string>): void {
  for (const [name, oldest] of Object.entries(OLDEST)) {
    const version = versions[name.toLowerCase()] ?? oldest
    if (version.localeCompare(oldest, 'en', { numeric: true }) >= 0) continue
    throw new Error(`\`mayBlockMs\` needs ${name} ${oldest} or later, and this is ${version}`)
  }
}
