/** `pnpm models [NAME...]` runs all searches, or the named models and searches. A named search prints its run. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defaultsOf, type Model, type Search, searchesOf } from './model.ts'
import { sessionFailover } from './session-failover.ts'
import { storeMembership } from './store-membership.ts'
import { verdictOf } from './verdict.ts'
import { build, missingPrograms, replay, search } from './verifier.ts'

/** `pnpm test:extended` lists a step with this exit code as skipped. */
const EXIT_SKIPPED = 77
const MODELS: readonly Model[] = [storeMembership, sessionFailover]
const names = process.argv.slice(2)

function passes(directory: string, { kind, name, parameters, mustFind }: Search): boolean {
  const { states, hasTrail, failure } = verdictOf(search(directory, parameters), mustFind)
  const success = mustFind === undefined ? 'exhaustive, no violation' : 'found'
  const title = `${kind === 'scenario' ? '' : '  '}${kind} ${name}`.padEnd(32)
  console.log(`${title}${`${states}`.padStart(9)} states  ${failure ? 'FAILED' : success}`)
  if (failure) console.log(failure)
  if (hasTrail && (failure || names.includes(name))) console.log(replay(directory, parameters))
  return failure === undefined
}

/** For each selected search of the model, whether it has passed. */
function check(model: Model): readonly boolean[] {
  const isWhole = names.length === 0 || names.includes(model.name)
  const searches = searchesOf(model).filter(({ name }) => isWhole || names.includes(name))
  if (searches.length === 0) return []
  console.log(`model ${model.name}`)
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-model-'))
  try {
    build(join(import.meta.dirname, '..', model.name), Object.keys(defaultsOf(model)), directory)
    return searches.map((one) => passes(directory, one))
  } finally {
    rmSync(directory, { recursive: true })
  }
}

function main(): number {
  const known = [...MODELS, ...MODELS.flatMap(searchesOf)].map(({ name }) => name)
  const unknown = names.find((name) => !known.includes(name))
  if (unknown !== undefined) {
    console.error(`No model or search is named "${unknown}". See tooling/models/README.md.`)
    return 2
  }
  const missing = missingPrograms()
  if (missing.length > 0) {
    console.log(
      `Skipped: the models need ${missing.join(' and ')}. On Debian, install spin and gcc.`,
    )
    return EXIT_SKIPPED
  }
  const results = MODELS.flatMap(check)
  const failed = results.filter((hasPassed) => !hasPassed).length
  console.log(`${results.length - failed} passed, ${failed} failed`)
  return failed === 0 ? 0 : 1
}

process.exitCode = main()
