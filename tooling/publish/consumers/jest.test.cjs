// Jest as it comes. The first test loads the packages while time is faked.
const { cases } = require('./in-a-test.cjs')

const load = () => ({
  client: require('@holdfast/client'),
  recipes: require('@holdfast/client/recipes'),
  testing: require('@holdfast/client/testing'),
  webLocks: require('@holdfast/client/web-locks'),
  node: require('@holdfast/node'),
})

describe.each(['useFakeTimers', 'useRealTimers'])('%s', (use) => {
  beforeEach(() => void jest[use]())
  test.each(Object.entries(cases))('%s', (_, run) => run(load()), 60_000)
})
