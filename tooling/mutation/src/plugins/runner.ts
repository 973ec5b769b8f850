import { readFileSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { declareClassPlugin, PluginKind } from '@stryker-mutator/api/plugin'
import {
  type DryRunResult,
  DryRunStatus,
  type MutantRunOptions,
  type MutantRunResult,
  MutantRunStatus,
  type TestResult,
  type TestRunner,
  type TestRunnerCapabilities,
  TestStatus,
} from '@stryker-mutator/api/test-runner'
import { type LoadedTest, loadTests } from './load-tests.ts'
import { chosenTests } from './scope.ts'

/** What the mutated sources read and write. */
interface Switch {
  activeMutant?: string | undefined
  /** How often the present test has come by each change: see `load-tests.ts`. */
  hits?: Uint32Array | undefined
  hitCount?: number | undefined
  hitLimit?: number | undefined
  mutantCoverage?: {
    static: Record<string, number>
    perTest: Record<string, Record<string, number>>
  }
}

/** How much less a find counts with each later one. Changes beside each other are often found by the same test. */
const FADING = 0.9
/** A test that has found nothing yet counts as if it had found this part of a change. */
const HOPE = 0.01

/**
 * A test runs in circles when it comes by a change more often than all tests together do otherwise, and more
 * often than this. Stryker would wait for a hundred times as many turns, which takes minutes.
 */
const TURNS_MIN = 10_000
const STRYKERS_PATIENCE = 100

/** More changes than any package has. */
const CHANGES_MAX = 100_000

const timesFile = 'test-times.json'

function theSwitch(): Switch {
  const holder = globalThis as { __stryker__?: Switch }
  holder.__stryker__ ??= {}
  return holder.__stryker__
}

/** Runs the tests inside the runner's own process: a mutant costs milliseconds, not a new process. */
class InProcessRunner implements TestRunner {
  private tests: readonly LoadedTest[] = []
  private times: Record<string, number> = {}
  /** How many changes each test has found of late. */
  private readonly finds = new Map<string, number>()

  capabilities(): TestRunnerCapabilities {
    return { reloadEnvironment: false }
  }

  async init(): Promise<void> {
    this.tests = await loadTests(chosenTests())
  }

  async dryRun(): Promise<DryRunResult> {
    const control = theSwitch()
    control.mutantCoverage ??= { static: {}, perTest: {} }
    const coverage = control.mutantCoverage
    const tests: TestResult[] = []
    for (const test of this.tests) {
      control.hits = new Uint32Array(CHANGES_MAX)
      const startedAt = performance.now()
      const before = process.cpuUsage()
      const failure = await failureOf(test)
      const timeSpentMs = performance.now() - startedAt
      coverage.perTest[test.id] = nonZero(control.hits)
      // The time of the processor, so that a busy machine changes neither the order nor the choice.
      this.times[test.id] = process.cpuUsage(before).user / 1000
      const about = {
        id: test.id,
        name: test.name,
        fileName: resolve(test.file),
        startPosition: { line: test.line, column: 0 },
        timeSpentMs,
      }
      if (failure === undefined) tests.push({ ...about, status: TestStatus.Success })
      else tests.push({ ...about, status: TestStatus.Failed, failureMessage: failure })
    }
    control.hits = undefined
    // The runner beside this one, and one that replaces it after an endless loop, need them too.
    writeFileSync(timesFile, JSON.stringify(this.times))
    return { status: DryRunStatus.Complete, tests, mutantCoverage: coverage }
  }

  async mutantRun(options: MutantRunOptions): Promise<MutantRunResult> {
    const control = theSwitch()
    control.hitLimit = Math.max(TURNS_MIN, (options.hitLimit ?? 0) / STRYKERS_PATIENCE)
    control.activeMutant = options.activeMutant.id
    try {
      return await this.judge(new Set(options.testFilter))
    } finally {
      control.activeMutant = undefined
    }
  }

  /** Runs the tests that reach the change, those with the most finds for their time first. */
  private async judge(reaching: ReadonlySet<string>): Promise<MutantRunResult> {
    const times = this.knownTimes()
    const useOf = ({ id }: LoadedTest): number =>
      ((this.finds.get(id) ?? 0) + HOPE) / (1 + (times[id] ?? 0))
    const tests = this.tests.filter(({ id }) => reaching.has(id))
    let nrOfTests = 0
    for (const test of tests.sort((a, b) => useOf(b) - useOf(a))) {
      nrOfTests += 1
      theSwitch().hitCount = 0
      const failureMessage = await failureOf(test)
      if (failureMessage === undefined) continue
      this.noteFind(test.id)
      return { status: MutantRunStatus.Killed, killedBy: [test.id], nrOfTests, failureMessage }
    }
    return { status: MutantRunStatus.Survived, nrOfTests }
  }

  private noteFind(id: string): void {
    for (const [known, count] of this.finds) this.finds.set(known, count * FADING)
    this.finds.set(id, (this.finds.get(id) ?? 0) + 1)
  }

  private knownTimes(): Record<string, number> {
    if (Object.keys(this.times).length === 0) {
      this.times = JSON.parse(readFileSync(timesFile, 'utf8')) as Record<string, number>
    }
    return this.times
  }
}

function nonZero(hits: Uint32Array): Record<string, number> {
  const found: Record<string, number> = {}
  hits.forEach((count, change) => {
    if (count > 0) found[change] = count
  })
  return found
}

async function failureOf(test: LoadedTest): Promise<string | undefined> {
  try {
    await test.body()
    return undefined
  } catch (error) {
    return error instanceof Error ? error.message : String(error)
  }
}

export const strykerPlugins = [
  declareClassPlugin(PluginKind.TestRunner, 'in-process', InProcessRunner),
]
