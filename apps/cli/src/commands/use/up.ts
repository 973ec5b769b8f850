/** `holdfast up`: runs a local development cluster, one process per node, until interrupted. */
import { mkdir, writeFile } from 'node:fs/promises'
import { constants } from 'node:os'
import { join } from 'node:path'
import { StoreError } from '@holdfast/driver'
import { type FolderLock, lockFolder, readTextFile } from '@holdfast/driver/internal'
import { watchStopSignals } from '@holdfast/node/internal/stop-signals'
import { EXIT, ExitError } from '../../io/exit-code.ts'
import { type Terminal, toJson } from '../../io/terminal.ts'
import { LocalCluster, type LogLine, type NodeProcess } from '../../processes/local-cluster.ts'
import { onRestartWanted, wantRestart } from '../../processes/restarts.ts'
import { choosePorts, lastAskedPort } from '../../processes/saved-ports.ts'

export interface UpOptions {
  readonly nodes: number
  /** `undefined`: as at the last start. */
  readonly port: number | undefined
  readonly data: string
  readonly cluster: string
  readonly timing: string | undefined
  readonly command: string
  readonly terminal: Terminal
}

/** The log events that `holdfast up` prints. A standalone node logs the others too. */
const SHOWN: readonly string[] = [
  'started',
  'http-started',
  'installed',
  'recovered',
  'authority-lost',
  'authority-regained',
  'restarting',
  'stopped',
  'store-failed',
  'store-repaired',
]

/** Runs a cluster for development until it is interrupted. Resolves with the exit code. */
export async function up(options: UpOptions): Promise<number> {
  const lock = await lockData(options.data)
  try {
    return await runCluster(options)
  } finally {
    await lock.release()
  }
}

async function runCluster(options: UpOptions): Promise<number> {
  const { terminal, data } = options
  const first = options.port ?? (await lastAskedPort(data)) ?? 7_400
  const { ports, taken } = await choosePorts(data, first, options.nodes)
  if (ports.length < options.nodes) {
    throw new ExitError(`fewer than ${options.nodes} ports are free`, {
      exitCode: EXIT.unavailable,
    })
  }
  if (taken !== undefined || ports.some((port, index) => port !== first + index)) {
    const these =
      taken === undefined ? 'some ports' : `some of this cluster's ports (${taken.join(', ')})`
    terminal.tell(`${these} are taken; using ${ports.join(', ')}`, { event: 'ports', ports })
  }
  const addresses = ports.map((port) => `ws://127.0.0.1:${port}`)
  await writeFile(join(data, ADDRESSES), addresses.join(', '))
  const stop = watchStopSignals()
  const nodes = await startNodes(options, ports)
  terminal.print(terminal.json ? toJson({ addresses }) : addresses.join('\n'))
  void onRestartWanted(data, nodes.start)
  // At its exit this process kills the nodes that are left.
  void stop.second.then(() => process.exit(128 + constants.signals.SIGINT))
  await Promise.race([stop.first, nodes.failed]).finally(nodes.end).finally(stop.forget)
  return EXIT.ok
}

interface Nodes {
  /** Starts the nodes that do not run. */
  start(): void
  /** Rejects when a node exits without ever having listened, or when the last node has exited on its own. */
  readonly failed: Promise<never>
  end(): Promise<void>
}

async function startNodes(options: UpOptions, ports: readonly number[]): Promise<Nodes> {
  const { terminal, data, cluster, command, timing } = options
  const local = new LocalCluster({ command, cluster, ports, folder: data, timing })
  const onServing = reportReady(options, local)
  const { promise: failed, reject } = Promise.withResolvers<never>()
  const listened = new Set<string>()
  let isEnding = false

  const start = (name: string): void => {
    if (isEnding || local.running.has(name)) return
    const node = local.start(name, (logLine) => {
      printLogLine(terminal, node, logLine)
      if (logLine.event === 'started') listened.add(name)
      if (logLine.event === 'recovered') onServing(name)
    })
    void node.gone.then((how) => {
      if (isEnding) return
      // Bootstrap needs all initial voters, so the others would wait forever.
      if (!listened.has(name)) {
        reject(notStarted(name, how))
        return
      }
      reportExit(terminal, name, how)
      if (local.running.size === 0) reject(noNodeLeft())
    })
  }
  await Promise.all(local.names.map((name) => mkdir(local.folderOf(name), { recursive: true })))
  local.names.forEach(start)
  return {
    start: () => local.names.forEach(start),
    failed,
    end() {
      isEnding = true
      return local.end()
    },
  }
}

/** The file with the cluster's addresses, for a second `holdfast up` on this directory. */
const ADDRESSES = 'addresses'

async function lockData(data: string): Promise<FolderLock> {
  try {
    return await lockFolder(data)
  } catch (cause) {
    if (!StoreError.is(cause)) throw cause
    if (cause.code !== 'locked')
      throw new ExitError(cause.message, { exitCode: EXIT.unavailable, cause })
    const where = await readTextFile(join(data, ADDRESSES), { bytesMax: 65_536 }).catch(
      () => 'it is starting',
    )
    await wantRestart(data)
    const sentence = `a cluster already runs on the folder ${data}: ${where}; it starts its dead nodes again; for a second cluster, give --data`
    throw new ExitError(sentence, { exitCode: EXIT.unavailable, cause })
  }
}

function notStarted(name: string, how: string): ExitError {
  const sentence = `${name} did not start (${how}), so all nodes have stopped; see the lines above`
  return new ExitError(sentence, { exitCode: EXIT.unavailable })
}

function noNodeLeft(): ExitError {
  return new ExitError('no node is left; the lines above have the reasons', {
    exitCode: EXIT.unavailable,
  })
}

/**
 * Tells the user once, when every node is ready, what to do next. Returns the function to call for each ready
 * node.
 */
function reportReady(
  { terminal, cluster }: UpOptions,
  local: LocalCluster,
): (name: string) => void {
  const waiting = new Set(local.names)
  const flags = [
    // Without an address the command might use the host's settings file, and reach another cluster.
    `--address ${local.addressOf('n1')}`,
    ...(cluster === 'holdfast' ? [] : ['--cluster', cluster]),
  ]
  const command = ['holdfast run', ...flags, 'my-lock -- sleep 10'].join(' ')
  return (name) => {
    if (!waiting.delete(name) || waiting.size > 0) return
    terminal.tell(`${timeOfDay()}the cluster is ready; try: ${command}`, {
      event: 'ready',
      command,
    })
  }
}

function reportExit(terminal: Terminal, name: string, how: string): void {
  const advice = 'to have it back, run the same `holdfast up` again in another terminal'
  terminal.tell(`${timeOfDay()}${terminal.paint.bold(name)} ended: ${how}; ${advice}`, {
    event: 'ended',
    node: name,
    how,
  })
}

function printLogLine(
  terminal: Terminal,
  of: NodeProcess,
  { event, level, ...fields }: LogLine,
): void {
  if (!SHOWN.includes(event) && level === 'info') return
  const { time, node: _, message, ...rest } = fields
  // A user who wants to kill a node needs its process id.
  const pid = event === 'started' ? { pid: of.pid } : {}
  const process = event === 'started' ? ` (process ${of.pid})` : ''
  terminal.tell(`${timeOfDay(time)}${terminal.paint.bold(of.name)} ${message}${process}`, {
    event,
    time,
    node: of.name,
    ...rest,
    ...pid,
  })
}

/** Local wall-clock time: `12:34:56 `. The log has the full timestamp. */
function timeOfDay(time?: unknown): string {
  const at = typeof time === 'string' ? new Date(time) : new Date()
  return `${at.toTimeString().slice(0, 8)} `
}
