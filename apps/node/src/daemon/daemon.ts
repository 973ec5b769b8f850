/** Runs a node as a standalone process: startup from its settings, logging, signals and shutdown. */
import { join, resolve } from 'node:path'
import { readTokenFile } from '@holdfast/driver/internal'
import { defined } from '@holdfast/primitives/internal'
import { clientTokenPath } from '../host/client-token.ts'
import { NodeError } from '../options/errors.ts'
import type { NodeOptions } from '../options/options.ts'
import { createDaemonNode, type DaemonNode } from '../run/create-node.ts'
import { SERVING_DEFAULTS } from '../run/membership-options.ts'
import { storeAt } from './adapters.ts'
import { renewCertificates, tlsOf, watchCertificates } from './certificates.ts'
import { createLog, type Log } from './log.ts'
import type { NodeSettings } from './node-settings.ts'
import { readSettingFile } from './setting-file.ts'
import { keepHeapSmall } from './small-heap.ts'
import { watchStopSignals } from './stop-signals.ts'
import { watchTrouble } from './trouble-watch.ts'

/** How `runDaemon` runs a node. */
export interface DaemonOptions {
  readonly settings: NodeSettings
  /** Stops the node when standard input ends, so that a parent leaves no process behind. */
  readonly endWithStdin: boolean
}

/**
 * Runs one node until it is stopped, and resolves with the exit code. The first SIGTERM or SIGINT starts a
 * graceful shutdown, limited to `shutdownTimeoutMs` unless many locks are still migrating. A second
 * Ctrl-C stops the node immediately: see `stop-signals.ts`.
 */
export async function runDaemon({ settings, endWithStdin }: DaemonOptions): Promise<number> {
  const log = createLog({
    format: settings.log,
    level: settings.logLevel,
    node: settings.name,
    stream: process.stdout,
    now: () => new Date(),
  })
  const renew = (): void => {
    void starting.then((started) => started && renewCertificates(started, settings, log))
  }
  const reload = (): void => {
    // The log has the result of reading the access file.
    void starting.then((started) => started?.reloadAccess()).catch(() => undefined)
    if (settings.tlsCert !== undefined || settings.accessFile === undefined) renew()
  }
  // In a terminal SIGHUP says that the window was closed. Elsewhere it is the "reload" of a service manager.
  const hasFiles = (settings.tlsCert ?? settings.accessFile) !== undefined
  const isHangUp = !hasFiles && (process.stdout.isTTY || process.stderr.isTTY)
  const stop = stopRequests(endWithStdin, isHangUp ? undefined : reload)
  const unwatch = watchCertificates(settings, renew)
  let leaveTimer: NodeJS.Timeout | undefined
  const starting = startNode(settings, log, () => leaveTimer?.refresh())
  const node = await starting
  if (node === undefined) {
    unwatch()
    stop.forget()
    return 1
  }
  const endWatch = watchTrouble(node, log)
  void node.stopped.then(keepHeapSmall(() => node.rowCount()))
  const first = await Promise.race([stop.first, node.stopped.then(() => 'stopped' as const)])
  endWatch()
  unwatch()
  if (first === 'leave') {
    const { shutdownTimeoutMs: withinMs } = settings
    const message = `hands over its work and leaves, within ${withinMs} ms`
    log.write('info', 'leaving', { message, fields: { withinMs } })
    // `leave` rejects only if the node stopped for another reason, which the last log line reports.
    const left = node
      .leave({ permanent: settings.permanent, withinMs })
      .catch(() => undefined)
      .then(() => 'left' as const)
    const limit = new Promise<'late'>((end) => {
      leaveTimer = setTimeout(() => end('late'), withinMs).unref()
    })
    const how = await Promise.race([left, limit, stop.second])
    if (how !== 'left') {
      const why = how === 'late' ? 'its time was over' : 'it was told to stop again'
      const said = `stops before it has handed over its work: ${why}`
      log.write('warn', 'left-without-handover', { message: said, fields: { why: how } })
    }
  }
  await node.close()
  const { why, reason } = await node.stopped
  stop.forget()
  const message = `has ended: ${reason}`
  log.write(why === 'halted' ? 'error' : 'info', 'ended', { message, fields: { why, reason } })
  return why === 'halted' ? 1 : 0
}

async function startNode(
  settings: NodeSettings,
  log: Log,
  onMoreTime: () => void,
): Promise<DaemonNode | undefined> {
  try {
    const options: NodeOptions = {
      ...(await optionsOf(settings)),
      onEvent(event) {
        log.event(event)
        if (event.kind === 'handing-over') onMoreTime()
      },
    }
    if (settings.serviceAddress !== undefined)
      await (await import('./same-store.ts')).assertSameStore(settings.serviceAddress, options)
    return await createDaemonNode(options, SERVING_DEFAULTS)
  } catch (error) {
    if (!NodeError.is(error)) throw error
    const { code, message: reason } = error
    log.write('error', 'not-started', {
      message: `cannot start: ${reason}`,
      fields: { code, reason },
    })
    return undefined
  }
}

interface StopRequests {
  readonly first: Promise<'leave' | 'end'>
  readonly second: Promise<'interrupted'>
  forget(): void
}

/** Without `onReload`, SIGHUP starts a graceful shutdown. */
function stopRequests(endWithStdin: boolean, onReload: (() => void) | undefined): StopRequests {
  const signals = onReload === undefined ? watchStopSignals('SIGHUP') : watchStopSignals()
  if (onReload !== undefined) process.on('SIGHUP', onReload)
  const { promise: ended, resolve: onEnd } = Promise.withResolvers<unknown>()
  if (endWithStdin) process.stdin.on('end', onEnd).on('close', onEnd).on('error', onEnd).resume()
  return {
    first: Promise.race([
      signals.first.then(() => 'leave' as const),
      ended.then(() => 'end' as const),
    ]),
    second: Promise.race([signals.second, ended]).then(() => 'interrupted'),
    forget() {
      signals.forget()
      if (onReload !== undefined) process.off('SIGHUP', onReload)
      if (endWithStdin) process.stdin.destroy()
    },
  }
}

async function optionsOf(settings: NodeSettings): Promise<NodeOptions> {
  const { name, cluster, host, port, peers, votes, weight, locksMax, timing } = settings
  const {
    httpHost,
    httpPort,
    clientTokenFile,
    store,
    transport: module,
    chosenByNode = [],
  } = settings
  const { dataDir = store === undefined ? join('.holdfast', name) : undefined } = settings
  // The node may share this setting with clients, pointing at the token file in its data directory. That file
  // does not exist until the first start creates it.
  const isOwnFile =
    dataDir !== undefined && resolve(clientTokenFile ?? '') === resolve(clientTokenPath(dataDir))
  return defined<NodeOptions>({
    name,
    cluster,
    listen: {
      ...(!chosenByNode.includes('host') && { host }),
      ...(!chosenByNode.includes('port') && { port }),
    },
    store: store === undefined ? undefined : await storeAt(store),
    outageMs: settings.outageMs,
    aloneMs: settings.singleNodeOutageMs,
    exclusiveName: settings.exclusiveName,
    peers,
    votes,
    witness: settings.witness,
    weight,
    join: settings.join,
    quickStart: settings.quickStart,
    http: { host: httpHost, ...(httpPort === undefined ? {} : { port: httpPort }) },
    dataDir,
    limits: {
      sessionLeaseMs: settings.sessionLeaseMs,
      ...(locksMax === undefined ? {} : { locksMax }),
    },
    timing,
    sessionTimeoutMs: settings.sessionTimeoutMs,
    tieBreaker: settings.tieBreaker,
    votersMax: settings.votersMax,
    socketPath: settings.socketPath && resolve(settings.socketPath),
    advertise: settings.advertise,
    transport: module === undefined ? undefined : { module, options: settings.transportOptions },
    clientToken: isOwnFile ? settings.clientToken : await tokenOf('clientToken', settings),
    peerToken: await tokenOf('peerToken', settings),
    spareClientToken: settings.secondaryClientToken,
    sparePeerToken: settings.secondaryPeerToken,
    accessFile: settings.accessFile,
    tls: await tlsOf(settings),
  })
}

async function tokenOf(
  key: 'clientToken' | 'peerToken',
  settings: NodeSettings,
): Promise<string | undefined> {
  const path = settings[`${key}File`]
  if (settings[key] !== undefined || path === undefined) return settings[key]
  return await readSettingFile(`${key}File`, path, readTokenFile)
}
