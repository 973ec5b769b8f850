import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { type AgentOptions, createAgent } from '@holdfast/agent'

/** Runs a program that speaks the protocol on its standard streams. Returns its exit code. */
export async function runServed(options: AgentOptions, file: string, args: string[]) {
  await using agent = createAgent(options)
  const child = spawn(file, args, { stdio: ['pipe', 'pipe', 'inherit'] })
  const [[code]] = await Promise.all([once(child, 'exit'), agent.serve(child.stdout, child.stdin)])
  return code
}
