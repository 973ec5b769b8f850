import { globSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { defineConfig } from 'vitest/config'

const root = new URL('../..', import.meta.url).pathname
/** The script `test` of a package runs that package's tests. At the root, Vitest finds all tests. */
const folder = relative(root, process.cwd()) || '{packages,apps,tooling}/*'
const files = globSync(`${folder}/test/**/*.test.ts`, { cwd: root })
/** These tests need no real clock, so the garbage and the timers of one file cannot disturb the next one. */
const inVirtualTime = [
  'packages/{lock-engine,membership,primitives,recovery,session,simulator}/test/**/*.test.ts',
  // These wait for real timers, but each test has its own nodes and its own ports.
  'packages/{client,transport,transport-ws}/test/**/*.test.ts',
  'apps/node/test/**/*.test.ts',
  'tooling/{swarm,tidy}/test/**/*.test.ts',
]
/** A file that replaces modules or methods through `vi` shares no process. */
const sharing = globSync(inVirtualTime, { cwd: root }).filter(
  (file) => files.includes(file) && !/\bvi\./.test(readFileSync(join(root, file), 'utf8')),
)

export default defineConfig({
  root,
  // Tests run on the sources. The condition stands in both places because Vitest resolves what the
  // tests import under `ssr`.
  ssr: { resolve: { conditions: ['@holdfast/source', 'node', 'import', 'default'] } },
  resolve: { conditions: ['@holdfast/source'] },
  test: {
    projects: [
      {
        extends: true,
        test: {
          name: 'alone',
          include: files,
          exclude: sharing,
        },
      },
      {
        extends: true,
        test: {
          name: 'together',
          include: sharing,
          // These files share processes, because loading and optimising the sources takes longer than most tests.
          isolate: false,
          // Node.js imports the modules itself. Vite would turn each use of an imported name into the call of a getter.
          experimental: { viteModuleRunner: false, nodeLoader: false },
        },
      },
    ],
    allowOnly: false,
    passWithNoTests: false,
    // These end a test that hangs. They are far longer than any test takes, as machines may be slow.
    testTimeout: 600_000,
    hookTimeout: 600_000,
    expect: { poll: { interval: 50, timeout: 300_000 } },
    // One more than the processors of a small machine: tests of real processes mostly wait.
    maxWorkers: 3,
    // Threads that the sources start resolve packages by themselves.
    execArgv: ['--conditions=@holdfast/source'],
    // The tests start hundreds of processes. Without the cache, each of them strips the types of the sources again.
    env: { NODE_COMPILE_CACHE: join(root, 'node_modules/.cache/compiled') },
  },
})
