import { type Harmless, harmless } from './harmless.ts'
import { type Mutant, type MutatedFile, originalOf, readReport } from './report.ts'

/** The least part of the changes that must be found, in percent. */
const SCORE_MIN = 97

/** Prints what was found of each chosen file, and what was not; false when that is too little. */
export function tell(report: string, isChosen: (path: string) => boolean): boolean {
  const files = Object.entries(readReport(report)).filter(([path]) => isChosen(path))
  const excused = new Set<Harmless>()
  const rows: string[] = []
  let [found, total] = [0, 0]
  for (const [path, file] of files.sort(([a], [b]) => (a < b ? -1 : 1))) {
    const judged = file.mutants.filter(({ status }) => !LEFT_OUT.has(status))
    for (const mutant of judged.filter(({ status }) => ALIVE.has(status))) {
      const reason = reasonFor(path, file, mutant)
      if (reason !== undefined) excused.add(reason)
    }
    const lines = judged.flatMap((mutant) => missed(path, file, mutant) ?? [])
    for (const line of lines) console.log(line)
    rows.push(row(path, judged.length - lines.length, judged.length))
    found += judged.length - lines.length
    total += judged.length
  }
  console.log('\nChanges that cannot matter, and count as found:')
  for (const { file, original, reason } of excused) console.log(`  ${file}: ${original}: ${reason}`)
  console.log(['', ...rows, row('all', found, total), `${SCORE_MIN} % are needed`].join('\n'))
  return found >= (total * SCORE_MIN) / 100
}

/** The compiler refuses it, or it is in a table that is read once, while the sources load. */
const LEFT_OUT: ReadonlySet<string> = new Set(['CompileError', 'Ignored'])
const ALIVE: ReadonlySet<string> = new Set(['Survived', 'NoCoverage'])

function row(path: string, found: number, total: number): string {
  const percent = total === 0 ? '' : `${((100 * found) / total).toFixed(1)} %`
  const counts = `${String(found).padStart(5)} of ${String(total).padStart(5)}`
  return `${path.padEnd(56)} ${counts} ${percent.padStart(8)}`
}

function reasonFor(path: string, file: MutatedFile, mutant: Mutant): Harmless | undefined {
  return harmless.find(
    (known) =>
      path.endsWith(known.file) &&
      isText(known.original, originalOf(file, mutant)) &&
      known.replacements.includes(mutant.replacement),
  )
}

function isText(expected: string | RegExp, text: string): boolean {
  return typeof expected === 'string' ? expected === text : expected.test(text)
}

/** Says which change no test found; `undefined` when one did, or when the change cannot matter. */
export function missed(path: string, file: MutatedFile, mutant: Mutant): string | undefined {
  if (!ALIVE.has(mutant.status) || reasonFor(path, file, mutant) !== undefined) return undefined
  const brief = (text: string): string => text.replaceAll(/\s+/g, ' ').slice(0, 80)
  const mark = mutant.status === 'NoCoverage' ? ' (no test comes here)' : ''
  const { line } = mutant.location.start
  return `${path}:${line}: ${brief(originalOf(file, mutant))}  ->  ${brief(mutant.replacement)}${mark}`
}
