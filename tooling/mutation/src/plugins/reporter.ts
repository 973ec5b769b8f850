import { readFileSync } from 'node:fs'
import { relative } from 'node:path'
import type { MutantResult } from '@stryker-mutator/api/core'
import { declareClassPlugin, PluginKind } from '@stryker-mutator/api/plugin'
import type { Reporter } from '@stryker-mutator/api/report'
import { missed } from '../results/table.ts'

/** Names each change that no test found as soon as that is known, because the whole run may take an hour. */
class MissedReporter implements Reporter {
  onMutantTested(mutant: MutantResult): void {
    const file = { source: readFileSync(mutant.fileName, 'utf8'), mutants: [] }
    const line = missed(relative('', mutant.fileName), file, mutant)
    if (line !== undefined) console.log(line)
  }
}

export const strykerPlugins = [declareClassPlugin(PluginKind.Reporter, 'missed', MissedReporter)]
