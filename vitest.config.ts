import { globSync, readFileSync } from 'node:fs'
import { getPriority, setPriority } from 'node:os'
import { join, relative } from 'node:path'
import { defineConfig } from 'vitest/config'

const root = import.meta.dirname
/** The script `test` of a package runs that package's tests. At the root, Vitest finds all tests. */
const folder = relative(root, process.cwd()) || '{packages,apps,tooling}/*'
const files = globSync(`${folder}/test/**/*.test.ts`, { cwd: root })
/** The tests of these folders need no real clock. */
const inVirtualTime = globSync(
  [
    'packages/{lock-engine,membership,primitives,recovery,session,simulator}',
    'tooling/{swarm,tidy}',
  ],
  { cwd: root },
)
// Turbo runs two packages at once, and the one with real leases must get the processor first.
if (inVirtualTime.includes(folder)) setPriority(Math.max(10, getPriority()))
/** The tests of these folders wait for real timers, but each has its own nodes and its own ports. */
const selfContained = ['packages/{client,transport,transport-tcp,transport-ws}', 'apps/node']
const sharingGlobs = [...inVirtualTime, ...selfContained].map((one) => `${one}/test/**/*.test.ts`)
/** A file that replaces modules or methods through `vi` shares no process. */
const sharing = globSync(sharingGlobs, { cwd: root }).filter(
  (file) => files.includes(file) && !/\bvi\./.test(readFileSync(join(root, file), 'utf8')),
)

export default defineConfig({
  root,
  // Tests run on the sources. The condition stands in both places because Vitest resolves what the
  // tests import under `ssr`.
  ssr: { resolve: { conditions: ['@holdfast/source', 'node', 'default'] } },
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
    tags: [{ name: 'slow', description: 'Runs in `pnpm test:slow`, not in `pnpm test`.' }],
    coverage: {
      include: [`${folder}/src/**/*.ts`],
      reporter: ['text-summary', 'html', 'lcovonly'],
    },
    allowOnly: false,
    passWithNoTests: false,
    // These end a test that hangs. They are far longer than any test takes, as machines may be slow.
    testTimeout: 600_000,
    hookTimeout: 600_000,
    expect: { poll: { interval: 50, timeout: 300_000 } },
    // With more at once, a small machine starves real nodes for longer than their leases last.
    maxWorkers: 2,
    maxConcurrency: 3,
    // Threads that the sources start resolve packages by themselves.
    execArgv: ['--conditions=@holdfast/source'],
    // The tests start hundreds of processes. Without the cache, each of them strips the types of the sources again.
    env: { NODE_COMPILE_CACHE: join(root, 'node_modules/.cache/compiled') },
  },
})
