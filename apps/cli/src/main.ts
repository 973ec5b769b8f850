#!/usr/bin/env node
import module from 'node:module'
import { fileURLToPath } from 'node:url'
import { EXIT } from './io/exit-code.ts'

// Node.js spends half the time of a short command on compiling this program. The cache saves that time.
module.enableCompileCache?.()
const { checkNodeVersion } = await import('@holdfast/primitives')
try {
  // An old Node.js cannot even load the program.
  checkNodeVersion(process.versions.node)
} catch (error) {
  tell((error as Error).message, EXIT.internal, process.argv.includes('--json'))
  process.exit(EXIT.internal)
}
const { createProgram, judgeError, wantsJson } = await import('./program.ts')

// The reader of the output has gone, so the command ends without an error message. A node goes on without its log.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (process.argv[2] === 'node') return
  process.exit(error.code === 'EPIPE' ? EXIT.brokenPipe : EXIT.internal)
})

// A full disk must not end `holdfast run`, because its lock would be free while the command runs on.
process.stderr.on('error', () => undefined)

const words = process.argv.slice(2)
// `--json` is a flag of each command, and people also write it before the command.
if (words[0] === '--json') words.unshift(...words.splice(1, 1))
const program = await createProgram({
  chosen: words[0],
  command: fileURLToPath(import.meta.url),
  onExitCode: (code) => {
    process.exitCode = code
  },
})

try {
  await program.parseAsync(words, { from: 'user' })
} catch (error) {
  const json = wantsJson(program)
  const { code, sentence } = judgeError(error, json)
  if (sentence !== undefined) tell(sentence, code, json)
  process.exitCode = code
}

function tell(message: string, exitCode: number, json: boolean): void {
  const told = { message, event: 'error', exitCode }
  process.stderr.write(json ? `${JSON.stringify(told)}\n` : `holdfast: ${message}\n`)
}
