// The runner of Node.js. The first test loads the packages while time is faked.
import { test } from 'node:test'
import { cases } from './in-a-test.cjs'
import { load } from './load.mjs'

for (const isFaked of [true, false]) {
  for (const [name, run] of Object.entries(cases)) {
    test(name, { timeout: 60_000 }, async ({ mock }) => {
      if (isFaked) mock.timers.enable()
      await run(await load())
    })
  }
}
