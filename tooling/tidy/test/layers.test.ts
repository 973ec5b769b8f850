import { describe, expect, it } from 'vitest'
import { readFiles } from '../src/read/tree.ts'
import { findLayerFaults, layouts } from '../src/rules/layers.ts'

const sources = readFiles((path) => /\.c?ts$/.test(path))
const layers = [['low'], ['left', 'right']]

function faultsOf(more) {
  const texts = { 'low/a.ts': '', 'left/b.ts': '', 'right/c.ts': '', ...more }
  const files = Object.entries(texts).map(([path, text]) => ({ path: `src/${path}`, text }))
  return findLayerFaults('src', layers, files)
}

describe('the layers of a source folder', () => {
  it.for(Object.keys(layouts))('hold in %s', (src) => {
    expect(findLayerFaults(src, layouts[src], sources)).toEqual([])
  })

  it('allow imports downwards and within a folder', () => {
    const text = "import { a } from '../../low/a.ts'\nimport { b } from '../b.ts'"
    expect(
      faultsOf({ 'left/deep/d.ts': text, 'index.ts': "export { c } from './right/c.ts'" }),
    ).toEqual([])
  })

  it.for([
    ['low/a.ts', '../left/b.ts'],
    ['left/b.ts', '../right/c.ts'],
    ['left/b.ts', '../index.ts'],
  ])('refuse that %s imports a type of %s', ([path, specifier]) => {
    expect(faultsOf({ [path]: `import type { T } from '${specifier}'` })).toEqual([
      expect.stringContaining('not in a lower layer'),
    ])
  })

  it('refuse a ninth loose file, and a folder without a layer', () => {
    const loose = Object.fromEntries([...'123456789'].map((name) => [`${name}.ts`, '']))
    expect(faultsOf({ ...loose, 'new/e.ts': '' })).toEqual([
      'src has 9 loose files, more than 8',
      'src/new is in no layer',
    ])
  })
})
