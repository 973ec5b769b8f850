/** `holdfast console`: serves the page until the operator ends the command. */
import { once } from 'node:events'
import type { Cluster } from '@holdfast/client'
import { type RunningConsole, startConsole } from '@holdfast/console'
import { EXIT, ExitError } from '../../io/exit-code.ts'
import { type Terminal, toJson } from '../../io/terminal.ts'

/** A fixed port suits `ssh -L`. */
const DEFAULT_PORT = 7_600

export async function serveConsole(
  cluster: Cluster,
  port: number | undefined,
  terminal: Terminal,
): Promise<number> {
  await using served = await listen(cluster, port)
  const { address } = served
  const ended = new AbortController()
  const signals = ['SIGINT', 'SIGTERM'].map((name) => once(process, name, { signal: ended.signal }))
  terminal.print(terminal.json ? toJson({ address }) : address)
  terminal.tell('Open this address, and keep it secret. Ctrl-C ends the console.', {
    event: 'ready',
  })
  await Promise.race(signals)
  ended.abort()
  return EXIT.ok
}

async function listen(cluster: Cluster, port: number | undefined): Promise<RunningConsole> {
  try {
    return await startConsole({ cluster, port: port ?? DEFAULT_PORT })
  } catch (cause) {
    const { syscall, code } = cause as NodeJS.ErrnoException
    if (syscall !== 'listen') throw cause
    if (port === undefined) return await listen(cluster, 0)
    const sentence = `port ${port} cannot be used (${code}): give another one, or 0 for a free one`
    throw new ExitError(sentence, { exitCode: EXIT.unavailable, cause })
  }
}
