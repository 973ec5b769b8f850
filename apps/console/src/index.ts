/** A live, read-only web console for a cluster, served on loopback. It uses the queries of one client. */
export type { ConsoleOptions, RunningConsole } from './server/server.ts'
export { startConsole } from './server/server.ts'
