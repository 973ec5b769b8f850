/**
 * `pnpm start-time [holdfast.tgz ...]` installs each tarball, and prints the CPU time (user and system) of its start.
 * Without an argument it packs this checkout. The tarballs take turns, so that a busy machine slows all alike.
 */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { createInterface } from 'node:readline'
import { type Consumer, createEmptyFolder } from './consumer.ts'

const ROUNDS = 15
const PROGRAMS = {
  'import.mjs': "import 'holdfast'",
  'lock.mjs': `import { connect } from 'holdfast'
    const cluster = await connect(process.env.ADDRESS)
    await cluster.lockspace('start').request('time', () => undefined)
    await cluster.close()`,
  'serve.mjs': `import { createNode } from 'holdfast/node'
    console.log((await createNode({ name: 'n1', listen: { port: 0 } })).address)`,
}
/** The command keeps compiled code in a cache. A cold start finds that cache empty, and has to fill it. */
const STARTS: Readonly<Record<string, readonly string[]>> = {
  'node -e 0': ['-e', '0'],
  "import 'holdfast'": ['import.mjs'],
  'import, connect, one lock': ['lock.mjs'],
  'holdfast --help, cold': ['node_modules/.bin/holdfast', '--help'],
  'holdfast --help, warm': ['node_modules/.bin/holdfast', '--help'],
  'holdfast members, warm': ['node_modules/.bin/holdfast', 'members'],
}

async function install(tarball: string | undefined): Promise<Consumer> {
  const consumer = await createEmptyFolder()
  if (tarball === undefined)
    await consumer.shell('npx -y pnpm@12 --dir "$CHECKOUT" tarballs "$PWD"')
  await consumer.shell(`npm install --offline "${tarball ?? './holdfast.tgz'}"`)
  for (const [file, text] of Object.entries(PROGRAMS)) {
    writeFileSync(join(consumer.folder, file), text)
  }
  return consumer
}

/** The shell counts all threads of the process, up to its very end. */
function processorMs({ folder }: Consumer, start: string, address: string): number {
  const cache = join(folder, start.endsWith('cold') ? 'cold' : 'warm')
  if (start.endsWith('cold')) rmSync(cache, { recursive: true, force: true })
  const env = {
    ...{ PATH: process.env['PATH'], HOME: process.env['HOME'], TIMEFORMAT: '%3U %3S' },
    ...{ ADDRESS: address, HOLDFAST_ADDRESS: address },
    ...(start.startsWith('holdfast') && { NODE_COMPILE_CACHE: cache }),
  }
  const words = ['-c', 'time "$@" >/dev/null', 'bash', process.execPath, ...(STARTS[start] ?? [])]
  const { status, stderr } = spawnSync('bash', words, { cwd: folder, env, encoding: 'utf8' })
  if (status !== 0) throw new Error(`${start} has failed: ${stderr}`)
  const [user = 0, system = 0] = stderr.trim().split(' ').map(Number)
  return Math.round((user + system) * 1_000)
}

/** The median of each start, for each tarball. */
function measure(consumers: readonly Consumer[], address: string): Record<string, number[]> {
  const medians = Object.keys(STARTS).map((start) => {
    const rounds = Array.from({ length: ROUNDS }, () =>
      consumers.map((consumer) => processorMs(consumer, start, address)),
    )
    const sorted = (at: number) => rounds.map((round) => round[at] ?? 0).sort((a, b) => a - b)
    return [start, consumers.map((_, at) => sorted(at)[(ROUNDS - 1) / 2])]
  })
  return Object.fromEntries(medians)
}

const given = process.argv.slice(2).map((path) => resolve(process.env['INIT_CWD'] ?? '', path))
const consumers = await Promise.all((given.length > 0 ? given : [undefined]).map(install))
const node = spawn(process.execPath, ['serve.mjs'], {
  cwd: consumers[0]?.folder,
  stdio: ['ignore', 'pipe', 'inherit'],
})
try {
  const [address] = await once(createInterface(node.stdout), 'line')
  console.log(`ms of processor time, median of ${ROUNDS}, Node.js ${process.versions.node}`)
  console.table(measure(consumers, address))
} finally {
  node.kill()
  await Promise.all(consumers.map((consumer) => consumer.remove()))
}
