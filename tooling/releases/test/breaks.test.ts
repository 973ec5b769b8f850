import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { entriesOf } from '../src/checkout/checkout.ts'
import { findTypeBreaks } from '../src/declarations/compare-types.ts'
import { writeTypes } from '../src/declarations/write-types.ts'
import { findNameBreaks } from '../src/names/names.ts'

const folder = mkdtempSync(join(tmpdir(), 'holdfast-breaks-'))
afterAll(() => rmSync(folder, { recursive: true }))

/** The declarations of a release, those of today, and what the gate says. */
const changes = [
  ['function a(): void', 'function other(): void', 'a of sample is gone'],
  ['class B {}', 'interface B {}', 'B of sample is gone'],
  ['interface C { x?: 1 }', 'interface C {}', 'C.x is gone'],
  ["type D = 'x' | 'y'", "type D = 'x'", 'D has lost "y"'],
  ["type E = { kind: 'x' } | { kind: 'y' }", "type E = { kind: 'x' }", 'E has lost the kind y'],
  ['function f(): void', 'function f(x: 1): void', 'f(x) must now be supplied'],
  ['function g(x?: 1): void', 'function g(x: 1): void', 'g(x) must now be supplied'],
  ['function h(x: 1): void', 'function h(): void', 'h(x) is gone'],
  ['function i(o: {}): void', 'function i(o: { x: 1 }): void', 'i(o).x must now be supplied'],
  [
    'function j(o: { x?: 1 }): void',
    'function j(o: { x: 1 }): void',
    'j(o).x must now be supplied',
  ],
  [
    'function k(make: () => Promise<{ a(): void }>): void',
    'function k(make: () => Promise<{ a(): void; b(): void }>): void',
    'k(make)().b must now be supplied',
  ],
  ['function l(): { x: 1 }', 'function l(): { x?: 1 }', 'l().x may now be undefined'],
  ['function m(): 1[]', 'function m(): Promise<1[]>', 'm() has lost 1[]'],
  ['function n(x: number): void', 'function n(x: string): void', 'n(x) has lost number'],
  ['class O { constructor() }', 'class O { constructor(x: 1) }', 'O(x) must now be supplied'],
  ['function p(): { x: 1 }', 'function p(o?: 1): { x: 1; y: 1 }'],
  ["function q(o: { x: 'a' }): void", "function q(o: { x?: 'a' | 'b'; y?: 1 }): void"],
  ['function r(): 1', 'function r(x: 1): 2\nexport declare function r(): 1'],
  ['interface Handle { a: 1 }', 'interface Handle { a: 1; b: 1 }'],
  ['function s(x: Handle): void', 'function s(x: Handle): void'],
  ["type Message = { kind: 'x' }", "type Message = { kind: 'y' }"],
]

function entryOf(name, column) {
  const types = join(folder, `${name}.d.mts`)
  writeFileSync(types, changes.map((change) => `export declare ${change[column]}\n`).join(''))
  return { specifier: 'sample', types }
}

test('each kind of break in the types is seen, and no harmless change', () => {
  const released = entryOf('released', 0)
  const record = writeTypes([released, { ...released, specifier: 'sample/more' }])
  const exemptions = { skipped: ['Message'], handedOut: ['Handle'] }
  expect(findTypeBreaks(record, [entryOf('today', 1)], exemptions).toSorted()).toEqual(
    ['sample/more is gone', ...changes.flatMap(([, , said]) => said ?? [])].toSorted(),
  )
})

test('a name that is gone or newly needed is seen, and no new one', () => {
  const released = 'words of run: --a --b=\nneeded by run: #1\nroutes: /x\n'
  const today = 'words of run: --a --b --c\nneeded by run: --c\nneeded by new: #1\n'
  expect(findNameBreaks(released, today)).toEqual([
    '--b= is gone from the words of run',
    '--c is now needed by run',
    '/x is gone from the routes',
  ])
})

test('a checkout that is not built gets a clear word', () => {
  mkdirSync(join(folder, 'packages/a'), { recursive: true })
  const exports = { '.': { types: './dist/a.d.ts', default: './dist/a.js' } }
  writeFileSync(join(folder, 'packages/a/package.json'), JSON.stringify({ name: 'a', exports }))
  expect(() => entriesOf(folder)).toThrow('build the packages first')
})
