#!/usr/bin/env node
import module from 'node:module'
import { fileURLToPath } from 'node:url'
import { ignoreSignalsIfChildAgent } from './io/child-agent-signals.ts'
import { EXIT } from './io/exit-code.ts'
import { printExitError } from './io/warning.ts'

ignoreSignalsIfChildAgent(process.argv.slice(2))

// Node.js spends half the time of a short command on compiling this program. The cache saves that time.
module.enableCompileCache()
const { checkNodeVersion } = await import('@holdfast/primitives/internal')
try {
  // An old Node.js cannot even load the program.
  checkNodeVersion(process.versions)
} catch (error) {
  printExitError((error as Error).message, EXIT.internal, process.argv.includes('--json'))
  process.exit(EXIT.internal)
}
const { runProgram } = await import('./program.ts')

// Standard output was closed, so exit without a message. But a node continues without its log, and an agent
// must still free its program's locks.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (process.argv[2] === 'node' || process.argv[2] === 'agent') return
  process.exit(error.code === 'EPIPE' ? EXIT.brokenPipe : EXIT.internal)
})

// A full disk must not end `holdfast run`, because its lock would be free while the command runs on.
process.stderr.on('error', () => undefined)

process.exitCode = await runProgram(process.argv.slice(2), fileURLToPath(import.meta.url))
