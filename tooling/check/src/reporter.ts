/** A Vitest reporter. It prints a line per finished package, and saves the counts for `main.ts`. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import type { Reporter, TestCase, TestModule, TestSpecification, Vitest } from 'vitest/node'
import { packageOf, REPORT } from './gates.ts'
import type { TestReport } from './total.ts'

export default class ProgressReporter implements Reporter {
  readonly #report: TestReport = { passed: 0, failed: 0, skipped: [] }
  readonly #passedIn = new Map<string, number>()
  #pending: string[] = []
  #files = 0
  #mode = ''

  onInit({ config }: Vitest): void {
    this.#mode = config.mode
  }

  onTestRunStart(files: readonly TestSpecification[]): void {
    this.#pending = files.map(({ moduleId }) => packageOf(moduleId))
    this.#files = files.length
  }

  onTestModuleEnd(file: TestModule): void {
    const folder = packageOf(file.moduleId)
    for (const test of file.children.allTests()) {
      // The tags of the file come first, and the test's own last.
      if ((test.tags.at(-1) ?? 'quick') === this.#mode) this.#count(test, folder)
    }
    this.#pending.splice(this.#pending.indexOf(folder), 1)
    const progress = `[${this.#files - this.#pending.length}/${this.#files} files]`
    if (!this.#pending.includes(folder)) {
      console.log(`${progress} ${folder}: ${this.#passedIn.get(folder) ?? 0} tests ok`)
    } else if (this.#pending.length % 25 === 0) console.log(progress)
  }

  onTestRunEnd(): void {
    mkdirSync(dirname(REPORT), { recursive: true })
    writeFileSync(
      REPORT,
      JSON.stringify({ ...this.#report, passedIn: Object.fromEntries(this.#passedIn) }),
    )
  }

  #count(test: TestCase, folder: string): void {
    const result = test.result()
    if (result.state === 'passed') {
      this.#report.passed += 1
      this.#passedIn.set(folder, (this.#passedIn.get(folder) ?? 0) + 1)
    } else if (result.state === 'skipped') {
      this.#report.skipped.push({
        folder,
        file: test.module.moduleId,
        reason: result.note ?? skipReason(test),
      })
    } else this.#report.failed += 1
  }
}

/** `skipIf` takes no reason, so a test gives it in its name: "(needs go)" or "(skipped without go)". */
function skipReason({ fullName, module }: TestCase): string {
  const named = /\((?:skipped |(?=needs ))([^)]+)\)/.exec(fullName)?.[1]
  if (named !== undefined) return named
  if (!module.ok()) return 'their file failed'
  return 'this machine lacks a program or a feature, or they are left to pnpm test:extended'
}
