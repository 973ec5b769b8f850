/** `holdfast run`: takes a lock, runs the command, and unlocks. */

import { constants } from 'node:os'
import {
  ConnectError,
  type Lock,
  LockDeadlockError,
  LockLostError,
  LockQuotaError,
  LockRefusedError,
  nameOfText,
  SessionClosedError,
} from '@holdfast/client'
import type { RunClaim } from '@holdfast/client/internal'
import { visible } from '@holdfast/session/internal'
import type { Access } from '../../../access/access.ts'
import { EXIT, ExitError } from '../../../io/exit-code.ts'
import { typedName } from '../../../io/format-lock.ts'
import { unblockOutput } from '../../../io/non-blocking-output.ts'
import type { Terminal } from '../../../io/terminal.ts'
import { delay } from '../../../io/timer.ts'
import { printExitError } from '../../../io/warning.ts'
import { withExactBytes } from '../../../processes/exact-bytes.ts'
import type { Launch } from '../../../processes/root.ts'
import { runChild } from './child.ts'
import { openToLock } from './file.ts'
import { NotGranted, reportWhyLost, waitForLock } from './lock.ts'
import { holderName } from './name.ts'
import { type RunFlags, type RunOptions, readRunFlags } from './options.ts'
import { SAME_STOP_MS } from './signals.ts'

export interface RunRequest {
  readonly name: string
  readonly command: readonly string[]
  readonly flags: RunFlags
  readonly access: Access
  readonly terminal: Terminal
}

/** Resolves with the exit code. */
export async function run(request: RunRequest): Promise<number> {
  const { command, flags, access, terminal } = request
  // Invariant: no write blocks the event loop, on which the command must be ended.
  unblockOutput()
  const launch = withExactBytes(command, (sentence) =>
    terminal.tell(sentence, { event: 'warning' }),
  )
  const holder = holderName(command, flags.name)
  const given = readRunFlags(request.name, flags)
  using file = given.inodeOf === undefined ? undefined : await openToLock(given.inodeOf)
  const options = file === undefined ? given : { ...given, name: file.name, wholeName: file.name }
  const { name, isVerbose } = options
  const stop = interruptible('SIGINT', 'SIGTERM', 'SIGHUP')
  // Without a handler, SIGUSR1 would open the debugger of Node.js.
  const waiting = interruptible('SIGUSR1')
  const signal = AbortSignal.any([stop.signal, waiting.signal])
  let isGranted = false
  let deaf: NodeJS.Timeout | undefined
  try {
    const wanted = { name, holder, options, access, terminal, signal }
    const { cluster, lock, claim } = await waitForLock(wanted)
    isGranted = true
    if (isVerbose) reportGranted(terminal, lock)
    // The command ends before its lease, so `lock.signal` may never abort.
    let loss: LockLostError | undefined
    const onLost = (error: LockLostError): void => {
      loss = error
      reportLost(terminal, name, error)
    }
    try {
      return await runUnder(lock, { launch, options, terminal, claim, onLost, stop: stop.signal })
    } finally {
      // The same stop, arriving again, must not cut the unlock short. A later one may.
      deaf = setTimeout(stop.end, SAME_STOP_MS)
      await claim?.[Symbol.asyncDispose]()
      // A revocation waits for this call. It fails for a lost lock, which the exit code already reports.
      await lock.unlock().catch(() => undefined)
      await reportWhyLost(cluster, loss, terminal)
      await cluster.close()
    }
  } catch (error) {
    // With `-E 0` a busy lock is no error, and cron would send a mail for each line.
    const isQuiet = options.busyCode === EXIT.ok && !isVerbose && !terminal.json
    if (error instanceof NotGranted && isQuiet) return EXIT.ok
    throw signal.aborted && !isGranted ? signal.reason : explain(error, name, options)
  } finally {
    clearTimeout(deaf)
    stop.end()
    waiting.end()
  }
}

interface Job {
  readonly launch: Launch
  readonly options: RunOptions
  readonly terminal: Terminal
  readonly claim: RunClaim | undefined
  /** Ends the wait of `--at-least`, also if it aborts during the command. */
  readonly stop: AbortSignal
  readonly onLost: (loss: LockLostError) => void
}

async function runUnder(lock: Lock, job: Job): Promise<number> {
  const { launch, options, terminal, claim, stop, onLost } = job
  const { command } = launch
  const { name, wholeName, graceMs, leavesRunning, isVerbose } = options
  const since = performance.now()
  const code = await runChild({
    command,
    environment: childEnvironment(launch, wholeName, lock),
    lock,
    graceMs,
    leavesRunning,
    onStarted() {
      claim?.begin()
      // A lost lock ends the command anyway.
      claim?.announce().catch(() => undefined)
    },
    onNotStarted: (error, exitCode) =>
      printExitError(notStarted(error, command), exitCode, terminal.json),
    onLost,
    onLeftBehind: (processes) =>
      terminal.tell(leftBehind(name, processes), { event: 'left-behind', processes }),
  })
  const end = AbortSignal.any([stop, lock.signal])
  // As in `runOnce`, the lock stays for callers that ignore markers, but a failure is reported at once.
  const restMs = (options.job?.atLeastMs ?? 0) - (performance.now() - since)
  if (restMs > 0 && code === EXIT.ok) await delay(restMs, end).catch(() => undefined)
  if (isVerbose) {
    const heldMs = Math.round(performance.now() - since)
    terminal.tell(`held for ${heldMs} ms`, { event: 'ended', code })
  }
  return code
}

function reportGranted(terminal: Terminal, { token, name }: Lock): void {
  const shown = token === undefined ? '' : ` with token ${token}`
  terminal.tell(`lock ${name} granted${shown}`, { event: 'granted', token })
}

function reportLost(terminal: Terminal, name: string, { message, reason }: LockLostError): void {
  terminal.tell(`${visible(message)}; the command was ended`, { event: 'lost', name, reason })
}

function notStarted({ code, message }: NodeJS.ErrnoException, command: readonly string[]): string {
  const [file = ''] = command
  if (code !== 'ENOENT') return `the command cannot be started: ${message}`
  const hint = /\s/.test(file) ? `; for a line of the shell, write: sh -c '${file}'` : ''
  return `there is no command "${file}"${hint}`
}

function leftBehind(name: string, processes: readonly number[]): string {
  const which = processes.length === 0 ? 'a process of it' : `process ${processes.join(', ')}`
  return `the command has ended, but ${which} still runs: ${name} stays locked until then (-o gives it back at once)`
}

/** The command keeps the caller's own variables, also a client token, because it may take locks itself. */
function childEnvironment(launch: Launch, name: string, lock: Lock): NodeJS.ProcessEnv {
  const environment: NodeJS.ProcessEnv = { ...launch.environment, HOLDFAST_LOCK: name }
  delete environment['HOLDFAST_TOKEN']
  if (lock.token !== undefined) environment['HOLDFAST_TOKEN'] = String(lock.token)
  return environment
}

/** Lets these signals end a wait, and not the process. */
function interruptible(...names: readonly NodeJS.Signals[]): {
  readonly signal: AbortSignal
  end(): void
} {
  const controller = new AbortController()
  const handlers = names.map((name) => {
    const code = EXIT.signalled + constants.signals[name]
    const handler = (): void =>
      controller.abort(new ExitError(`ended by ${name}`, { exitCode: code }))
    process.on(name, handler)
    return { name, handler }
  })
  return {
    signal: controller.signal,
    end() {
      for (const { name, handler } of handlers) process.off(name, handler)
    },
  }
}

/** Maps an error to a message and an exit code. */
function explain(error: unknown, name: string, options: RunOptions): unknown {
  const { space, busyCode, inodeOf } = options
  const whereToLook = lookAt(name, space)
  const because = (sentence: string, exitCode: number): ExitError =>
    new ExitError(sentence, { exitCode, cause: error })
  if (error instanceof NotGranted) {
    return because(`${inodeOf ?? name} ${error.message}; ${whereToLook}`, busyCode)
  }
  if (LockDeadlockError.is(error)) return because(error.message, EXIT.deadlock)
  if (LockRefusedError.is(error)) return because(error.message, EXIT.usage)
  // The code of a busy lock would be wrong: with `-E 0` a job that ran nowhere would count as done.
  if (LockQuotaError.is(error) || LockLostError.is(error)) {
    return because(`the command was not started: ${error.message}`, EXIT.unavailable)
  }
  if (ConnectError.is(error) || SessionClosedError.is(error)) {
    return because(error.message, EXIT.unavailable)
  }
  return error
}

function lookAt(name: string, space: string): string {
  const resource = { space: nameOfText(space), name: nameOfText(name) }
  return `see \`holdfast why ${typedName(resource)}\``
}
