// Vitest as it comes. The first test loads the packages while time is faked.
import { beforeEach, describe, test, vi } from 'vitest'
import { cases } from './in-a-test.cjs'
import { load } from './load.mjs'

describe.each(['useFakeTimers', 'useRealTimers'])('%s', (use) => {
  beforeEach(() => void vi[use]())
  test.each(Object.entries(cases))('%s', async (_, run) => run(await load()), 60_000)
})
