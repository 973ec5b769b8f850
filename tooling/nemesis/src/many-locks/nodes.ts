/** Three daemons on loopback, from the built command, with the default timing. */
import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import getPort from 'get-port'
import { writeAccessFile } from '../processes/access-file.ts'

const COMMAND = fileURLToPath(new URL('../../../../apps/cli/dist/main.js', import.meta.url))

export interface TrialNode {
  readonly address: string
  readonly log: readonly string[]
  /** Resolves when the process has ended. */
  signal(signal: NodeJS.Signals): Promise<unknown>
  startAgain(): void
  metric(name: string): Promise<number>
  /** The resident memory now (`VmRSS`) or at its peak (`VmHWM`), in MiB. */
  memory(field: 'VmRSS' | 'VmHWM'): number
}

export async function startNodes(
  parts: AsyncDisposableStack,
  token: string,
  printsLogs: boolean,
): Promise<readonly TrialNode[]> {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-many-locks-'))
  parts.defer(() => rmSync(folder, { recursive: true }))
  const env = {
    ...process.env,
    HOLDFAST_ACCESS_FILE: writeAccessFile(folder, token),
    HOLDFAST_CLIENT_TOKEN: randomUUID(),
    HOLDFAST_PEER_TOKEN: randomUUID(),
  }
  const plans = await Promise.all(
    ['n1', 'n2', 'n3'].map(async (name) => ({
      name,
      port: await getPort(),
      http: await getPort(),
    })),
  )
  const peers = plans.map(({ name, port }) => `${name}=tcp://127.0.0.1:${port}`)
  return plans.map(({ name, port, http }) => {
    const flags = {
      name,
      port,
      peers,
      'http-port': http,
      'data-dir': join(folder, name),
      log: 'json',
    }
    const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`)
    const command = [COMMAND, 'node', '--quick-start', '--end-with-stdin', ...args]
    const log: string[] = []
    function onLine(line: string): void {
      log.push(line)
      if (printsLogs) process.stdout.write(`${line}\n`)
    }
    let daemon = startDaemon(command, env, onLine)
    function signal(which: NodeJS.Signals): Promise<unknown> {
      daemon.child.kill(which)
      return daemon.gone
    }
    parts.defer(async () => void (await signal('SIGKILL')))
    return {
      address: `tcp://127.0.0.1:${port}`,
      log,
      signal,
      startAgain() {
        daemon = startDaemon(command, env, onLine)
      },
      async metric(metric) {
        const response = await fetch(`http://127.0.0.1:${http}/metrics`)
        return numberAfter(`holdfast_${metric}`, await response.text())
      },
      memory: (field) =>
        Math.round(
          numberAfter(`${field}:`, readFileSync(`/proc/${daemon.child.pid}/status`, 'utf8')) /
            1_024,
        ),
    }
  })
}

function startDaemon(
  command: readonly string[],
  env: NodeJS.ProcessEnv,
  onLine: (line: string) => void,
) {
  const child = spawn(process.execPath, command, { env })
  for (const input of [child.stdout, child.stderr]) createInterface({ input }).on('line', onLine)
  return { child, gone: once(child, 'exit') }
}

function numberAfter(name: string, text: string): number {
  return Number(new RegExp(`^${name}(?:{.*})?\\s+(\\d+)`, 'm').exec(text)?.[1])
}
