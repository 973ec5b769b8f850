/**
 * Stands in for `describe`, `it` and `test` of Vitest, so that one process can run the same tests a
 * thousand times. `expect` is the real one.
 */
export { expect } from 'vitest'

type Body = () => unknown

export interface Test {
  readonly name: string
  readonly body: Body
  /** Where its file declares it, counted from 0: Stryker keeps what a test found until its text changes. */
  readonly line: number
}

let names: readonly string[] = []
let collected: Test[] = []

export function describe(name: string, body: () => void): void {
  const outside = names
  names = [...names, name]
  body()
  names = outside
}

export function it(name: string, body: Body): void {
  const [, line = '1'] = /\.test\.ts:(\d+):/.exec(new Error('here').stack ?? '') ?? []
  collected.push({ name: [...names, name].join(' > '), body, line: Number(line) - 1 })
}

it.each =
  (rows: readonly unknown[]) =>
  (name: string, body: (...row: unknown[]) => unknown): void => {
    for (const [index, row] of rows.entries()) {
      it(`${name} ${index}`, () => (Array.isArray(row) ? body(...row) : body(row)))
    }
  }

export const test: typeof it = it

/** The tests that were declared since the last call. */
export function takeTests(): readonly Test[] {
  const taken = collected
  collected = []
  return taken
}
