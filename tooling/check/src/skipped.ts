/** `pnpm test:skipped`: runs the files again in which `pnpm test` skipped a test, now that more is installed. */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { REPORT, root } from './gates.ts'
import { describeSkips, printList, type TestReport } from './total.ts'

const readReport = (): TestReport => JSON.parse(readFileSync(REPORT, 'utf8'))

if (!existsSync(REPORT)) {
  console.error('No list of skipped tests exists yet. Run `pnpm test` first.')
  process.exit(2)
}
const files = new Set(readReport().skipped.flatMap(({ file }) => file ?? []))
if (files.size > 0) {
  const reporters = ['--reporter=minimal', '--reporter=./tooling/check/src/reporter.ts']
  const args = ['run', '--mode=quick', ...reporters, ...files]
  process.exitCode = spawnSync('vitest', args, { cwd: root, stdio: 'inherit' }).status ?? 1
  printList('Still skipped:', describeSkips(readReport()))
} else console.log('`pnpm test` has skipped no test.')
