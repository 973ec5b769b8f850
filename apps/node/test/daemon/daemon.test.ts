// @module-tag extended
/** What a daemon meets in the outside world: a log that fails, slow starts, and renewed certificates. */
import { mkdir, rename, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Writable } from 'node:stream'
import { expect, onTestFinished, test, vi } from 'vitest'
import { watchCertificates } from '../../src/daemon/certificates.ts'
import { createLog } from '../../src/daemon/log.ts'
import { watchTrouble } from '../../src/daemon/trouble-watch.ts'
import { folderOfTest } from '../support/folder.ts'

function logTo(stream: Writable) {
  return createLog({ format: 'text', level: 'info', node: 'n1', stream, now: () => new Date() })
}

test('a log that nobody reads takes little memory, and later tells what it has dropped', async () => {
  let [isRead, last, goOn] = [false, '', (): void => undefined]
  const stream = new Writable({
    write(chunk, _, done) {
      last = String(chunk)
      goOn = done
      if (isRead) done()
    },
  })
  const write = vi.spyOn(stream, 'write')
  const log = logTo(stream)
  for (let line = 0; line < 100; line += 1) log.write('info', 'x', { message: 'x'.repeat(2 ** 16) })
  expect(stream.writableLength).toBeLessThan(2 ** 21)
  isRead = true
  goOn()
  await expect.poll(() => stream.writableLength).toBe(0)
  log.write('info', 'x', { message: 'goes on' })
  expect(write.mock.calls.at(-2)?.[0]).toMatch(/warn {2}n1 could not write 84 lines of this log/)
  expect(last).toContain('goes on')
})

test.each([
  ['a first start of 12 s', (s: number) => s < 12, ['info']],
  ['a start that does not end', () => true, ['info', 'error']],
  ['a quorum that is lost soon after the start', (s: number) => s > 7 && s < 22, ['error']],
])('the log has the right level for %s', async (_, isInTrouble, levels) => {
  vi.useFakeTimers({ now: 0 })
  onTestFinished(() => void vi.useRealTimers())
  const trouble = { why: 'it waits', help: 'wait' }
  const status = async () => (isInTrouble(Date.now() / 1_000) ? { trouble } : {})
  const write = vi.fn()
  onTestFinished(watchTrouble({ status } as never, { write, event: vi.fn() }))
  await vi.advanceTimersByTimeAsync(60_000)
  expect(write.mock.calls.map(([level]) => level)).toEqual(levels)
})

test('notices certificates that change as those of Kubernetes do, by a new link to their folder', async () => {
  const folder = await folderOfTest()
  const publish = async (version: string) => {
    await mkdir(join(folder, version))
    await writeFile(join(folder, version, 'tls.crt'), version)
    await symlink(version, join(folder, '..data_tmp'))
    await rename(join(folder, '..data_tmp'), join(folder, '..data'))
  }
  await publish('first')
  const tlsCert = join(folder, 'tls.crt')
  await symlink('..data/tls.crt', tlsCert)
  const renew = vi.fn()
  onTestFinished(watchCertificates({ tlsCert }, renew, 10))
  // The watch takes its first look in the background, so the test goes on until it has seen three changes.
  for (let round = 0; renew.mock.calls.length < 3; round += 1) {
    await publish(`version-${round}`)
    await new Promise((resolve) => setTimeout(resolve, 50))
    expect(round).toBeLessThan(400)
  }
})
