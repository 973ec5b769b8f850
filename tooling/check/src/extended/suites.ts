/** All that `.ci/run` leaves out, in steps of some minutes at most. */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { packageOf, root } from '../gates.ts'
import { tiersOf } from '../tiers.ts'
import { hashOf, readSources } from './sources.ts'
import type { Step } from './step.ts'

const NODE = 'node --conditions=@holdfast/source'
const SWARM = `${NODE} tooling/swarm/src/main.ts`
const BUILD = 'turbo run build &&'
const VITEST = 'vitest run --reporter=verbose'
const ON_DEMAND = `${VITEST} --mode on-demand`
const UPGRADES = 'apps/cli/test/releases/under-load.test.ts'
const REFUSALS = 'apps/cli/test/releases/refused.test.ts'
const UPGRADE_FILES = new Set([UPGRADES, REFUSALS])

const isCode = (path: string): boolean => !/\.(md|png|svg)$/.test(path)
const isTest = (path: string): boolean => path.endsWith('.test.ts')
const isModel = (path: string): boolean => path.startsWith('tooling/models/') && isCode(path)
const isSimulated = (path: string): boolean =>
  /^(packages\/(?!store)[^/]+|apps\/node|tooling\/swarm)\/src\/.*\.ts$/.test(path)
/** No other package imports these, so a change in one repeats only its own steps. */
const privateToolOf = (path: string): string | undefined =>
  /^tooling\/(swarm|nemesis)\//.exec(path)?.[1]
const isInTrials = (path: string): boolean =>
  isCode(path) && !path.includes('/test/') && privateToolOf(path) !== 'swarm'

/** The flags, the number of steps, and the worlds of each. */
const WORLDS = {
  usual: ['', 20, 500],
  programs: [' --programs', 4, 250],
  long: [' --long', 8, 25],
} as const

/** A test file belongs to the first suite that matches. */
const SUITES = [
  { name: 'stores', at: /^(apps\/cli\/test\/stores|packages\/store)/ },
  { name: 'scenarios', at: /^apps\/cli\// },
  { name: 'manual', at: /^apps\/docs\//, readsPages: true },
  { name: 'deployment', at: /^apps\/chart\//, readsPages: true },
  {
    name: 'consumers',
    at: /^tooling\/publish\/everywhere\//,
    readsPages: true,
    run: `${VITEST} --config tooling/publish/everywhere/vitest.config.ts`,
  },
  { name: 'sweep', at: /^/ },
]

const NEMESIS = {
  faults: '',
  'local-holder': '--trial local-holder',
  'busy-leader': '--trial busy-leader',
  'async-failover': '--trial async-failover',
  'deployment/postgres': '--trial deployment',
  'deployment/kubernetes': '--trial deployment --store kubernetes',
  ticket: '--trial ticket',
  'kill-all/voters': '--trial kill-all --clusters voters',
  'kill-all/postgres': '--trial kill-all --clusters postgres',
  'kill-all/single': '--trial kill-all --clusters single',
  lease: '--trial lease',
  alerts: '--trial alerts',
  'outages/voters': '--trial outages --clusters voters',
  'outages/postgres': '--trial outages --clusters postgres',
  'outages/single': '--trial outages --clusters single',
  'outages/etcd': '--trial outages --clusters etcd',
}

const MANY_LOCKS = {
  kill: '--locks 1000000',
  stop: '--locks 1000000 --stop',
  roll: '--locks 100000 --single --roll',
  full: '--locks 100000 --single --full',
}

/** Without `firstSeed`, each change of the simulated sources gets other worlds. */
export function allSteps(firstSeed?: number): readonly Step[] {
  const sources = readSources(root)
  const seed = (1 + Number.parseInt(hashOf(sources, isSimulated).slice(0, 7), 16)) * 100_000
  return [
    ...upgradeSteps(),
    ...testSteps([...sources.keys()].filter((path) => isTest(path) && !UPGRADE_FILES.has(path))),
    { name: 'consumers/packages', command: 'turbo run check:package', reads: isInTrials },
    { name: 'models', command: `${NODE} tooling/models/src/main.ts`, reads: isModel },
    ...trialSteps('nemesis', `${NODE} tooling/nemesis/src/main.ts`, NEMESIS),
    ...trialSteps('nemesis/many-locks', 'node tooling/nemesis/src/many-locks/trial.ts', MANY_LOCKS),
    ...swarmSteps(firstSeed ?? seed),
    ...plantSteps(),
  ]
}

/** No test depends on another test's file. */
function readsOf(files: readonly string[], readsPages = false): Step['reads'] {
  const tools = new Set([undefined, ...files.map(privateToolOf)])
  const isInReach = (path: string): boolean => tools.has(privateToolOf(path))
  return (path) =>
    isTest(path) ? files.includes(path) : readsPages || (isCode(path) && isInReach(path))
}

/** One step for each trial of this long file, and one for all its other tests. */
function upgradeSteps(): readonly Step[] {
  const places = ['as voters', 'on SQLite', 'on PostgreSQL', 'on etcd', 'on Kubernetes']
  const trials = places.flatMap((where) => [`daemons ${where}`, `replicas ${where}`])
  const step = (name: string, pattern: string, file = UPGRADES): Step => ({
    name: `upgrade/${name.replaceAll(' ', '-').toLowerCase()}`,
    command: `${ON_DEMAND} ${file} -t '${pattern}'`,
    reads: readsOf([file]),
  })
  return [
    ...trials.map((trial) => step(trial, trial)),
    step('others', `^(?!.*(${trials.join('|')}))`),
    step('refused', '.', REFUSALS),
  ]
}

/**
 * Every test file runs whole, and with its random tests at full size, so that no test can be left out. A file with
 * extended tests is a step of its own. The other files of a package share one.
 */
function testSteps(files: readonly string[]): readonly Step[] {
  const owned = Map.groupBy(files, (file) => SUITES.find(({ at }) => at.test(file)))
  return SUITES.flatMap((suite) =>
    [...Map.groupBy(owned.get(suite) ?? [], stepOf)].map(([name, own]) => ({
      name: `${suite.name}/${name.replace(/^\w+\/|\/(test|everywhere)(?=\/)|\.test\.ts$/g, '')}`,
      command: `${BUILD} ${suite.run ?? ON_DEMAND} ${own.join(' ')}`,
      reads: readsOf(own, suite.readsPages),
    })),
  )
}

function stepOf(file: string): string {
  const isExtended = tiersOf(readFileSync(join(root, file), 'utf8')).has('extended')
  return isExtended || file.includes('/everywhere/') ? file : `${packageOf(file)}/others`
}

function trialSteps(
  suite: string,
  program: string,
  trials: Record<string, string>,
): readonly Step[] {
  return Object.entries(trials).map(([name, flags]) => ({
    name: `${suite}/${name}`,
    command: `${BUILD} ${program} ${flags}`.trim(),
    reads: isInTrials,
  }))
}

function swarmSteps(firstSeed: number): readonly Step[] {
  return Object.entries(WORLDS).flatMap(([kind, [flags, length, seeds]]) =>
    Array.from({ length }, (_, at) => ({
      name: `swarm/${kind}/${at + 1}`,
      command: `${SWARM} --from ${firstSeed + at * seeds} --seeds ${seeds}${flags}`,
      reads: isSimulated,
    })),
  )
}

function plantSteps(): readonly Step[] {
  const list = execFileSync('sh', ['-c', `${SWARM} --plant list`], { cwd: root, encoding: 'utf8' })
  return (list.match(/^\S+/gm) ?? []).map((name) => ({
    name: `plants/${name}`,
    command: `${SWARM} --plant ${name} --seeds 600`,
    reads: isSimulated,
  }))
}
