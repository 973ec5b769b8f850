import { globSync, readFileSync } from 'node:fs'
import { join, relative, sep } from 'node:path'
import { defineConfig } from 'vitest/config'
import { tierOfFile, tiersOf } from './tooling/check/src/tiers.ts'

const root = import.meta.dirname
/** In a package, Vitest runs the tests of that package. At the root, it runs all. */
const folder = relative(root, process.cwd()).replaceAll(sep, '/') || '{packages,apps,tooling}/*'
const files = globSync(`${folder}/test/**/*.test.ts`, { cwd: root }).map((path) => ({
  path: path.replaceAll(sep, '/'),
  text: readFileSync(join(root, path), 'utf8'),
}))

/** Node.js imports the modules itself, which is much faster than Vite's transform. */
const native = { experimental: { viteModuleRunner: false, nodeLoader: false } }
/** Files share processes where they can, because loading the sources takes longer than most tests. */
const PROJECTS = {
  isolated: native,
  mocking: {},
  shared: { ...native, isolate: false },
  // The swarm replaces modules of the client for its whole process.
  swarm: { ...native, isolate: false },
}

/** The tests of these folders leave no global state behind. */
const SELF_CONTAINED =
  /^(apps\/node|tooling\/tidy|packages\/(client|lock-engine|membership|primitives|recovery|session|simulator|transport(-\w+)?))\//

function projectOf({ path, text }: (typeof files)[number]): keyof typeof PROJECTS {
  if (/\bvi\.(mock|doMock|resetModules)\b/.test(text)) return 'mocking'
  if (/\bvi\s*\.(?!fn|waitFor|waitUntil)/.test(text)) return 'isolated'
  if (path.startsWith('tooling/swarm/')) return 'swarm'
  return SELF_CONTAINED.test(path) ? 'shared' : 'isolated'
}

/** Selects the tests of a mode in this file. Without a mode, Vitest runs those of CI. */
function filterOf(mode: string, text: string): string[] {
  if (mode === 'on-demand') return []
  // A test has the tag of its file too, but its own decides.
  if (tierOfFile(text) === 'slow') return ['!extended']
  if (mode === 'quick') return ['!slow && !extended']
  return [mode === 'slow' ? 'slow' : 'slow || !extended']
}

/** Vitest loads a file even if the filter skips all its tests. */
function hasTestsFor(mode: string, text: string): boolean {
  const tiers = tiersOf(text)
  if (mode === 'quick' || mode === 'slow') return tiers.has(mode)
  return mode === 'on-demand' || tiers.has('quick') || tiers.has('slow')
}

/** A project has only one filter, so the slow files get their own. */
function projectsOf(mode: string) {
  const chosen = files.filter(({ text }) => hasTestsFor(mode, text))
  const groups = Map.groupBy(
    chosen,
    (file) => `${projectOf(file)}${tierOfFile(file.text) === 'slow' ? '-slow' : ''}`,
  )
  return [...groups].map(([name, own]) => {
    const [first] = own as [(typeof files)[number]]
    const [include, tagsFilter] = [own.map(({ path }) => path), filterOf(mode, first.text)]
    return { extends: true, test: { name, include, tagsFilter, ...PROJECTS[projectOf(first)] } }
  })
}

export default defineConfig(({ mode }) => ({
  root,
  // Tests run on the sources. The condition stands in both places because Vitest resolves what the
  // tests import under `ssr`.
  ssr: { resolve: { conditions: ['@holdfast/source', 'node', 'default'] } },
  resolve: { conditions: ['@holdfast/source'] },
  test: {
    projects: projectsOf(mode),
    tags: [
      { name: 'slow', description: 'Runs in `pnpm test:slow`, not in `pnpm test`.' },
      { name: 'extended', description: 'Runs in `pnpm test:extended`, not in CI.' },
    ],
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
}))
