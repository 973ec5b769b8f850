// @module-tag extended
/** A full semaphore, a hot lock and a deadlock at once, on real processes. `SCREENSHOT` names a file for the page. */
import { spawnSync } from 'node:child_process'
import { chromium } from 'playwright-core'
import { beforeAll, expect, test, vi } from 'vitest'
import { holdfast } from '../support/in-process.ts'
import { startPlayCluster } from '../support/play-cluster.ts'

const cluster = await startPlayCluster({ nodes: 1, timing: 'wan' })
const FULL = '3 of 3 in use, 2 wait'

async function said(words: string) {
  const { stdout } = await holdfast(...words.split(' '))
  expect(stdout.split('\n').filter(({ length }) => length > 80)).toEqual([])
  return stdout
}

beforeAll(async () => {
  const service = new URL('shop-service.ts', import.meta.url)
  cluster.script(service, ['ledger', 'stock', '3'], { OTEL_SERVICE_NAME: 'billing' })
  cluster.script(service, ['stock', 'ledger', '2'], { OTEL_SERVICE_NAME: 'shipping' })
  const isSet = async () =>
    expect((await holdfast('status')).stdout).toMatch(new RegExp(`deadlock.*${FULL}`, 's'))
  await vi.waitFor(isSet, { timeout: 120_000, interval: 500 })
})

test.each(['status', 'watch --once', 'locks'])('`%s` marks only the deadlock', async (words) => {
  const rows = (await said(words)).split('\n').filter((line) => line.startsWith('shop/'))
  expect(rows.sort()).toEqual(
    [
      new RegExp(`^shop/exports +${FULL} .* semaphore$`),
      /^shop\/ledger +billing.* cycle$/,
      /^shop\/order\/1 .*\d (m?s|min)$/,
      /^shop\/stock +shipping.* cycle$/,
    ].map((row) => expect.stringMatching(row)),
  )
})

test('`why` advises a release only for the deadlock', async () => {
  expect(await said('why shop/ledger')).toMatch(/a deadlock.*detectDeadlocks.*holdfast release/s)
  const healthy = (await said('why --space shop exports')) + (await said('why shop/order/1'))
  expect(healthy).toContain(`shop/exports is a semaphore: ${FULL}.`)
  await expect.poll(() => said('why shop/order/1')).toMatch(/its queue of \d+ moves/)
  expect(healthy).not.toMatch(/deadlock|cycle|release|end-session/)
})

test('the console shows only the deadlock in red', async ({ skip }) => {
  const executablePath =
    process.env['CHROMIUM'] ?? spawnSync('which', ['chromium']).stdout?.toString().trim()
  if (!executablePath) skip('Chromium is not installed')
  const running = cluster.holdfast(['console', '--port', '0'])
  await running.said('\n')
  await using browser = await chromium.launch({ executablePath, args: ['--disable-gpu'] })
  const page = await browser.newPage({ viewport: { width: 1200, height: 700 } })
  page.setDefaultTimeout(300_000)
  await page.goto(running.stdout())
  const texts = async (selector: string) => (await page.locator(selector).allTextContents()).sort()
  await expect.poll(() => texts('#waits tr:has(.bad) a')).toEqual(['shop/ledger', 'shop/stock'])
  await expect.poll(() => texts('#chain .arrow.circle')).toHaveLength(4)
  for (const panel of ['#waits', '#locks']) {
    await expect.poll(() => texts(`${panel} tbody tr`)).toHaveLength(4)
    expect(await page.textContent(panel)).toContain(FULL)
  }
  const path = process.env['SCREENSHOT']
  if (path) await page.screenshot({ path, fullPage: true })
  await page.click('#waits a:text("shop/exports")')
  await expect.poll(() => page.textContent('#chain')).toContain(FULL)
  expect(await texts('#chain .circle')).toEqual([])
})
