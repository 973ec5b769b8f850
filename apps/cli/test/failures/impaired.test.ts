// @module-tag extended
/** A fault that no call has met yet shows at every node, and clears with its cause. */
import { execFileSync, spawnSync } from 'node:child_process'
import { rename } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { holdfast } from '../support/in-process.ts'
import { startPlayCluster } from '../support/play-cluster.ts'

const hasPrlimit = spawnSync('prlimit', ['--version']).status === 0
// n3 is a witness, and n1 and n2 are members.
const play = await startPlayCluster({ nodes: 3, founders: 2, timing: 'wan' })
const within15s = { timeout: 15_000, interval: 500 }

const statusAt = async (name: string) =>
  (await holdfast('status', '--address', play.addressOf(name))).stdout.replace(/\s+/g, ' ')
const logOf = (name: string) =>
  play.log.filter(({ node }) => node === name).map((one) => one.message)
function page(name: string, path: string) {
  const address = logOf(name)
    .join(' ')
    .match(/http:\/\/[\d.:]+/)?.[0]
  return fetch(address + path).then((answer) => answer.text())
}

/** Lowers a soft limit of a running node. Returns the repair. */
function limit(name: string, resource: string, value: number) {
  const prlimit = (...flags: readonly string[]) =>
    execFileSync('prlimit', [`--pid=${play.nodes.get(name)?.pid}`, ...flags], { encoding: 'utf8' })
  const before = prlimit(`--${resource}`, '--output=SOFT', '--noheadings').trim()
  prlimit(`--${resource}=${value}:`)
  return () => prlimit(`--${resource}=${before}:`)
}

async function moveFolder(name: string) {
  const folder = join(play.dataDir(name), 'record')
  await rename(folder, `${folder}.gone`)
  return () => rename(`${folder}.gone`, folder)
}

describe.skipIf(!hasPrlimit)('with prlimit', () => {
  test.each([
    ['n3', 'disk', /cannot write to its disk: EFBIG/, () => limit('n3', 'fsize', 100)],
    ['n1', 'disk', /cannot write to its disk: ENOENT/, () => moveFolder('n1')],
    ['n1', 'listener', /cannot accept a connection: .*EMFILE/, () => limit('n1', 'nofile', 3)],
  ])('%s fails the check of its %s: %s', { timeout: 60_000 }, async (name, what, why, harm) => {
    await expect.poll(() => statusAt('n2'), within15s).toContain('All is well')
    // Without descriptors the node still answers on this connection.
    await page(name, '/metrics')
    const series = `holdfast_impaired{member="${name}",what="${what}"} 1`
    const repair = await harm()
    try {
      await expect
        .poll(() => statusAt('n2'), within15s)
        .toMatch(new RegExp(`${name} ${why.source}`))
      expect(await statusAt('n2')).not.toContain('All is well')
      if (what === 'disk') expect(await statusAt('n3')).toMatch(why)
      expect(logOf(name).join()).toMatch(why)
      for (const asked of ['n1', 'n2', 'n3'])
        expect(await page(asked, '/metrics')).toContain(series)
      expect(await page(name, '/readyz')).toMatch(why)
      expect(await page('n2', '/readyz')).toBe('ready\n')
    } finally {
      await repair()
    }
    await expect.poll(() => statusAt('n2'), within15s).toContain('All is well')
    expect(logOf(name)).toContain(`passes the check of its ${what} again`)
    expect(await page(name, '/readyz')).toBe('ready\n')
  })
})
