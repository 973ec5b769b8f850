/** In the checkout, the folder `holdfast` stands for the package that the README installs. */
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'

function subpathsOf(manifest: string): readonly string[] {
  return Object.keys(JSON.parse(readFileSync(new URL(manifest, import.meta.url), 'utf8')).exports)
}

test('the stand-in has the subpaths of the package holdfast, and no others', () => {
  expect(subpathsOf('holdfast/package.json').toSorted()).toEqual(
    subpathsOf('../../../package.json').toSorted(),
  )
})
