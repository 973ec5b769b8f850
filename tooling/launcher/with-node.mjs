/**
 * `node with-node.mjs <command> [arguments]` runs a command with a Node.js that can run the sources.
 * A command that ends in `.ts` is a program of this repository, and imports the packages as sources.
 * This file is JavaScript, because it must run on Node.js 20.
 */
import { spawn, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { constants } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { isatty } from 'node:tty'
import { fileURLToPath } from 'node:url'

/** The first release that runs TypeScript with `await using`, and prints no warning about it. */
const OLDEST = { major: 24, minor: 3 }
const NEEDED = `Node.js ${OLDEST.major}.${OLDEST.minor} or later`
const CACHE = fileURLToPath(new URL('../../node_modules/.cache/node', import.meta.url))

/** Where a Node.js comes from, the best source first. Each command installs it below `--prefix`. */
const SOURCES = [
  {
    name: 'conda-forge',
    command: 'micromamba create --yes --quiet --override-channels --channel conda-forge nodejs=24',
    program: 'bin/node',
  },
  {
    name: 'the npm package "node"',
    command: 'npm install --global=false --no-audit --no-fund --loglevel=error node@24.21.0',
    program: 'node_modules/node/bin/node',
  },
]

/** @type {(sentence: string) => void} */
const say = (sentence) => console.error(`holdfast: ${sentence}`)

/** @type {(version: string) => boolean} */
function isNewEnough(version) {
  const [major, minor] = version.split('.').map(Number)
  return major > OLDEST.major || (major === OLDEST.major && minor >= OLDEST.minor)
}

/** @type {(program: string) => boolean} */
const runs = (program) => spawnSync(program, ['--version']).status === 0

/** Gives the path of the new program, or nothing. @type {(source: typeof SOURCES[0]) => string | undefined} */
function download({ name, command, program }) {
  const [tool, ...args] = command.split(' ')
  if (!runs(tool)) return undefined
  say(`fetching Node.js from ${name}, once, into node_modules`)
  // Each launcher has its own folder, so two of them can download at the same time.
  const folder = mkdtempSync(join(CACHE, 'download-'))
  const prefix = join(folder, 'node')
  const { status } = spawnSync(tool, [...args, '--prefix', prefix], { stdio: ['ignore', 2, 2] })
  if (status === 0 && runs(join(prefix, program))) return join(prefix, program)
  rmSync(folder, { recursive: true, force: true })
  say(`${tool} could not fetch Node.js`)
  return undefined
}

/** Gives a folder that has only `node`, so no other tool of the machine is hidden. @type {() => string} */
function fetchedFolder() {
  const link = join(CACHE, 'bin', 'node')
  if (existsSync(link)) return dirname(link)
  say(`the checkout needs ${NEEDED}, and this is ${process.versions.node}`)
  mkdirSync(dirname(link), { recursive: true })
  // Windows lets few users make links.
  for (const source of process.platform === 'win32' ? [] : SOURCES) {
    const program = download(source)
    if (program === undefined) continue
    // The link appears last and at once, so nobody uses half a download.
    symlinkSync(program, `${program}.link`)
    renameSync(`${program}.link`, link)
    return dirname(link)
  }
  say(`install ${NEEDED}, and run the command again`)
  process.exit(1)
}

/** Ends as the command ends. @type {(command: string, args: string[]) => void} */
function run(command, args) {
  // Only a shell starts the `.cmd` files that pnpm writes on Windows.
  const shell = process.platform === 'win32' && command !== 'node'
  // A terminal sends Ctrl-C to the command too, and a second one would cut its graceful shutdown short.
  const typed = isatty(0) ? ['SIGINT', 'SIGQUIT'] : []
  for (const signal of ['SIGINT', 'SIGQUIT', 'SIGTERM', 'SIGHUP']) {
    process.on(signal, () => typed.includes(signal) || child.kill(signal))
  }
  const child = spawn(command, args, { stdio: 'inherit', shell })
  child.on('error', (error) => {
    say(`cannot start ${command}: ${error.code}`)
    process.exit(127)
  })
  child.on('exit', (code, signal) => {
    process.exitCode = code ?? 128 + constants.signals[signal]
    if (signal !== 'SIGINT' && signal !== 'SIGTERM') return
    // A shell ends its loop only when the signal has killed the child of that shell.
    process.removeAllListeners(signal)
    process.kill(process.pid, signal)
  })
}

const [command, ...args] = process.argv.slice(2)
if (command === undefined) {
  say('name a command: node with-node.mjs <command> [arguments]')
  process.exit(2)
}
// The PATH has already led to a Node.js that is new enough, so it can stay as it is.
if (!isNewEnough(process.versions.node)) {
  process.env.PATH = `${fetchedFolder()}${delimiter}${process.env.PATH}`
}
if (command.endsWith('.ts')) run('node', ['--conditions=@holdfast/source', command, ...args])
else run(command, args)
