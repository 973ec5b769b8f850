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

describe.each(Object.entries(sources))('in the %s', (_, source) => {
  test.each([
    ['aloneMs', 'singleNodeOutageMs'],
    ['graceMs', 'sessionTimeoutMs'],
    ['spareClientToken', 'secondaryClientToken'],
    ['sparePeerToken', 'secondaryPeerToken'],
    ['leaveMs', 'shutdownTimeoutMs'],
  ])('%s stops the node, and the error names %s', (old, key) => {
    const { faults } = read(source({ [old]: 'the-value-may-be-secret' }))
    expect(faults).toEqual([expect.stringContaining(`use ${flagOf(key)}, ${variableOf(key)} or`)])
    expect(faults[0]).not.toContain('secret')
  })

  test.each(['skipRehearsal', 'restartMs'])('%s stops the node', (old) => {
    const { faults } = read(source({ [old]: true }))
    expect(faults).toEqual([expect.stringMatching(`^${old}: .*remove it$`)])
  })
})

test('an error about two settings has their standard names', () => {
  const { faults } = read({ flags: { singleNodeOutageMs: '2m' } })
  expect(faults).toEqual([expect.stringContaining('singleNodeOutageMs must not exceed')])
})
