/** The agent: the client of Holdfast behind lines of JSON, for programs in other languages. */
export type { Agent } from './serve/agent.ts'
export { createAgent } from './serve/agent.ts'
export type { AgentOptions } from './serve/served-program.ts'
