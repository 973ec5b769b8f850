import { createInterface } from 'node:readline'
import { PassThrough } from 'node:stream'
import { vi } from 'vitest'

/** A program of the agent that pings only on request, and answers no recall. */
export async function programOf(agent, name = 'py') {
  const [toAgent, fromAgent] = [new PassThrough(), new PassThrough()]
  void agent.serve(toAgent, fromAgent)
  const [lines, calls] = [[], []]
  createInterface(fromAgent).on('line', (text) => {
    const line = JSON.parse(text)
    if (line.kind === 'completion') calls[line.call](line)
    else lines.push(line)
    if (line.kind === 'closed') for (const end of calls) end({ outcome: line.detail })
  })
  const say = (line) => toAgent.write(`${JSON.stringify(line)}\n`)
  const all = (kind) => lines.filter((line) => line.kind === kind)
  const hears = (kind) => vi.waitUntil(() => all(kind).at(-1), { timeout: 300_000, interval: 5 })
  say({ kind: 'hello', version: 1, name, pid: 7, mayBlockMs: 600_000 })
  await hears('hello')
  return {
    say,
    all,
    hears,
    fromAgent,
    call: (kind, fields) =>
      new Promise((end) => say({ kind, call: calls.push(end) - 1, ...fields })),
    die: () => void toAgent.end(),
  }
}
