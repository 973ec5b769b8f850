import { describe, expect, test } from 'vitest'
import { flagOf, readConfiguration, variableOf } from '../../src/daemon/settings.ts'

const read = ({ flags = {}, ...others }) =>
  readConfiguration({ flags: { store: 'sqlite:unused', ...flags }, environment: {}, ...others })
const asTexts = (values, nameOf = String) =>
  Object.fromEntries(Object.entries(values).map(([key, value]) => [nameOf(key), String(value)]))
const sources = {
  flags: (values) => ({ flags: asTexts(values) }),
  variables: (values) => ({ environment: asTexts(values, variableOf) }),
  file: (values) => ({ file: { name: 'n.json', text: JSON.stringify(values) } }),
}

describe.each([
  ['shutdownTimeoutMs', 'leaveMs', 2_000, 3_000],
  ['singleNodeOutageMs', 'aloneMs', 2_000, 3_000],
  ['secondaryClientToken', 'spareClientToken', 'a'.repeat(16), 'b'.repeat(16)],
  ['secondaryPeerToken', 'sparePeerToken', 'a'.repeat(16), 'b'.repeat(16)],
])('%s and %s', (key, old, one, other) => {
  test.each(Object.entries(sources))('are one setting in the %s', (_, source) => {
    for (const values of [{ [key]: one }, { [old]: one }, { [key]: one, [old]: one }])
      expect(read(source(values))).toMatchObject({ settings: { [old]: one } })
    const { faults } = read(source({ [key]: one, [old]: other }))
    expect(faults).toEqual([expect.stringContaining(`${key} and its old name ${old} differ`)])
    expect(faults[0]).not.toMatch(new RegExp(`${one}|${other}`))
  })

  test(`${flagOf(old)} wins over ${variableOf(key)}`, () => {
    const both = { ...sources.flags({ [old]: one }), ...sources.variables({ [key]: other }) }
    expect(read(both)).toMatchObject({ settings: { [old]: one } })
  })
})

test('values are compared after parsing', () => {
  expect(read({ flags: { shutdownTimeoutMs: '2s', leaveMs: '2000' } }).ok).toBe(true)
})

test('an error about two settings has their standard names', () => {
  const { faults } = read({ flags: { singleNodeOutageMs: '2m' } })
  expect(faults).toEqual([expect.stringContaining('singleNodeOutageMs must not exceed')])
})
