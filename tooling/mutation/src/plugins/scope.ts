import { globSync } from 'node:fs'

/** Names the chosen tests to the process that runs them. */
const variable = 'HOLDFAST_MUTATION_TESTS'

export function chooseTests(name: string): void {
  const files = globSync(`packages/${name}/test/*.test.ts`).sort()
  process.env[variable] = files.join(',')
}

export function chosenTests(): readonly string[] {
  return (process.env[variable] ?? '').split(',').filter((file) => file !== '')
}
