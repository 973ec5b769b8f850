import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { TIMING_WAN } from '@holdfast/membership'
import { createNode, type NodeEvent, type NodeOptions } from '../../src/index.ts'

/** A node in a process of its own, for which a test can set limits. */
export interface NodeProcess extends AsyncDisposable {
  readonly address: string
  /** The events that the node has told so far. */
  readonly events: readonly NodeEvent[]
  /** What the process wrote when it ended by itself; empty while it runs. */
  readonly lastWords: () => string
  /** Makes the process hang: its connections stay open, and it answers nothing. */
  readonly freeze: () => void
  /** Stops the node in order. */
  readonly leave: () => Promise<unknown>
}

export interface NodeProcessOptions {
  readonly node: Omit<NodeOptions, 'onEvent'>
  /** Options of Node.js, such as `--max-old-space-size=64`. */
  readonly flags?: readonly string[]
  /** How many files the process may open, connections included. */
  readonly filesMax?: number
  /** A command that runs the command behind it, such as `unshare`. */
  readonly within?: readonly string[]
}

export async function startNodeProcess(options: NodeProcessOptions): Promise<NodeProcess> {
  const { node, flags = [], filesMax, within = [] } = options
  const limit = filesMax === undefined ? '' : `ulimit -n ${filesMax} && `
  const command = [
    ...within,
    process.execPath,
    '--conditions=@holdfast/source',
    ...flags,
    import.meta.filename,
  ]
  const child = spawn('/bin/sh', ['-c', `${limit}exec "$@"`, 'sh', ...command], {
    env: { ...process.env, NODE_TO_RUN: JSON.stringify(node) },
    stdio: ['pipe', 'pipe', 'pipe'],
  })
  const events: NodeEvent[] = []
  let errors = ''
  let rest = ''
  child.stderr.on('data', (chunk: Buffer) => {
    errors += chunk.toString()
  })
  const address = new Promise<string>((resolve, reject) => {
    child.stdout.on('data', (chunk: Buffer) => {
      const lines = (rest + chunk.toString()).split('\n')
      rest = lines.pop() ?? ''
      for (const line of lines) {
        const event = JSON.parse(line) as NodeEvent
        events.push(event)
        if (event.kind === 'started') resolve(event.address)
      }
    })
    child.once('close', () => reject(new Error(`the node ended: ${errors}`)))
  })
  const ended = once(child, 'close')
  return {
    address: await address,
    events,
    lastWords: () => ((child.exitCode ?? child.signalCode) ? errors : ''),
    freeze: () => void child.kill('SIGSTOP'),
    leave() {
      child.kill('SIGTERM')
      return ended
    },
    async [Symbol.asyncDispose]() {
      child.kill('SIGKILL')
      await ended
    },
  }
}

/** Nobody loses a lock because this machine is busy. */
const patient: Pick<NodeOptions, 'timing' | 'limits'> = {
  timing: { ...TIMING_WAN, promiseMs: 120_000 },
  limits: { sessionLeaseMs: 120_000 },
}

async function main(options: string): Promise<void> {
  // The process would outlive the test.
  process.stdin.on('end', () => process.exit()).resume()
  const node = await createNode({
    ...patient,
    ...JSON.parse(options),
    onEvent: (event) => process.stdout.write(`${JSON.stringify(event)}\n`),
  })
  process.once('SIGTERM', () => void node.leave().then(() => process.exit()))
}

const { NODE_TO_RUN: toRun } = process.env
if (toRun !== undefined) await main(toRun)
