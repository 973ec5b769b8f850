/** The agent: exposes the Holdfast client over newline-delimited JSON, for programs in other languages. */
export type { Agent, AgentCloseOptions } from './serve/agent.ts'
export { createAgent } from './serve/agent.ts'
export type { AgentOptions } from './serve/served-program.ts'
