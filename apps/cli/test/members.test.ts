import { expect, test } from 'vitest'
import { startPlayCluster } from './play-cluster.ts'
import type { Ended } from './running.ts'

const cluster = await startPlayCluster({ nodes: 3 })

/** Asks n1 until it says so. */
async function membersSay(words: RegExp): Promise<Ended> {
  for (;;) {
    const ended = await cluster.holdfast(['members', '--address', cluster.addresses[0] ?? '']).ended
    if (words.test(ended.stdout)) return ended
  }
}

test('members shows who leads, who is away, and why nothing is granted', async () => {
  const well = await membersSay(/3 of 3 votes heard, 2 needed/)
  expect(well.code).toBe(0)
  expect(well.stdout).toMatch(/^n1#1 +1 +member, leads +1 +ws:/m)
  expect(well.stdout).toMatch(/asked n1, which is member and runs release \d+\.\d+/)
  await membersSay(/RELEASE(\nn\d#.* \d+\.\d+\.\d+\S*){3}\n/)
  expect(well.stdout).not.toMatch(/granted|spared/)

  const orders = [
    ['voters', '7', 'at most 7 nodes vote'],
    ['tie-breaker', 'n2', 'ties go to n2'],
  ]
  for (const [name = '', word = '', told = ''] of orders) {
    expect(await cluster.holdfast([name, word]).ended).toMatchObject({ code: 0 })
    await membersSay(new RegExp(told))
  }
  const refused = await cluster.holdfast(['tie-breaker', 'n9']).ended
  expect(refused.code).toBe(64)
  expect(refused.stderr).toContain('n9 is no member of the cluster: start it first')

  cluster.nodes.get('n3')?.kill('SIGKILL')
  const weak = await membersSay(/^n3 +away +1 +ws:/m)
  expect(weak.code).toBe(0)
  expect(weak.stdout).toMatch(/^n3: .*ECONNREFUSED/m)
  expect(weak.stdout).toContain('No other voter can be spared')

  cluster.nodes.get('n2')?.kill('SIGKILL')
  const frozen = await membersSay(/Nothing is granted here/)
  expect(frozen.code).toBe(69)
  expect(frozen.stdout).toContain('n1 hears 1 of 3 votes, and 2 are needed; it misses n2 and n3')
  expect(frozen.stdout).toContain('To help: start n2 or n3 again')
})
