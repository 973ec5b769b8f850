/** `pnpm costs`: counts what locks and programs cost, and fails if a count is above that of the last release. */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { measure } from './measure.ts'
import { type Counts, compare, tableOf } from './verdict.ts'

interface Recording {
  /** The version and the commit of the checkout that was counted. */
  readonly release: string
  readonly counts: Counts
}

const RECORDING = join(import.meta.dirname, '../last-release.json')
const USAGE = `Usage: pnpm costs [--record] [CHECKOUT]

Counts function calls and traffic. Fails if one is above the last release's.

  CHECKOUT  another installed checkout, whose sources are counted instead
  --record  writes the counts into tooling/costs/last-release.json`

function readArguments(): { readonly checkout: string; readonly records: boolean } {
  try {
    const options = { record: { type: 'boolean' }, help: { type: 'boolean' } } as const
    const { values, positionals } = parseArgs({ options, allowPositionals: true })
    if (values.help) {
      console.log(USAGE)
      process.exit(0)
    }
    const [folder = join(import.meta.dirname, '../../..'), extra] = positionals
    if (extra !== undefined) throw new Error('Give at most one checkout.')
    if (!existsSync(join(folder, 'apps/node/node_modules')))
      throw new Error(`${folder} is no installed checkout: run pnpm install there.`)
    return { checkout: resolve(folder), records: values.record === true }
  } catch (error) {
    console.error(`${(error as Error).message}\n\n${USAGE}`)
    process.exit(2)
  }
}

function releaseOf(checkout: string): string {
  const { version } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8'))
  const commit = execFileSync('git', ['describe', '--always', '--dirty', '--exclude=*'], {
    cwd: checkout,
    encoding: 'utf8',
  })
  return `${version} ${commit.trim()}`
}

const { checkout, records } = readArguments()
const counts = await measure(checkout)
const last: Recording = records
  ? { release: releaseOf(checkout), counts }
  : JSON.parse(readFileSync(RECORDING, 'utf8'))
const rows = compare(counts, last.counts)
const failed = rows.filter(({ fault }) => fault !== undefined).length
console.log(`${tableOf(rows, last.release)}\n\n${rows.length - failed} passed, ${failed} failed`)
if (failed > 0) {
  console.error('tooling/costs/README.md says what each count is, and what to do.')
  process.exitCode = 1
} else if (records) writeFileSync(RECORDING, `${JSON.stringify(last, undefined, 2)}\n`)
