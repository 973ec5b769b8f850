// @module-tag extended
/** The manual's site in a real browser. */
import getPort from 'get-port'
import type { Page } from 'playwright-core'
import { afterAll, describe, expect, onTestFinished, test } from 'vitest'
// @boundaries-ignore Both packages start Chromium in the same way.
import { browserPath, launch } from '../../console/test/browser.ts'
import { buildSite } from '../site/build.ts'
import { readSections } from '../site/sections.ts'
import { serveSite } from '../site/serve.ts'

const WIDTHS = { desktop: 1280, phone: 375 }
const NO_BROWSER = 'needs Chromium: install it, or set CHROMIUM to its path'
/** Each search term, with a page that must be among its first five results. */
const SEARCHES = {
  partition: 'start/concepts',
  throughput: 'reference/performance',
  backpressure: 'internals/architecture',
  graceful: 'operations/maintenance',
  'wall clock': 'reference/assumptions',
  bootstrap: 'reference/assumptions',
  TTL: 'reference/timing',
  'compare-and-swap': 'operations/stores',
  lease: 'start/concepts',
  timeout: 'guides/locks',
  'split brain': 'start/concepts',
}

const site = buildSite()
const port = await getPort()
const origin = `http://127.0.0.1:${port}/`
const server = await serveSite(site, port)
const browser = browserPath === undefined ? undefined : await launch()
afterAll(async () => {
  await browser?.close()
  await server[Symbol.asyncDispose]()
})

/** Opens the site. A script error, a missing file or a request to another origin fails the test. */
async function open(width: number): Promise<Page> {
  const page = await browser.newPage({ viewport: { width, height: 800 }, reducedMotion: 'reduce' })
  page.setDefaultTimeout(120_000)
  const errors: string[] = []
  page.on('pageerror', (error) => errors.push(error.message))
  page.on('request', (request) => request.url().startsWith(origin) || errors.push(request.url()))
  page.on('response', (response) => response.ok() || errors.push(response.url()))
  onTestFinished(async () => {
    await page.close()
    expect(errors).toEqual([])
  })
  await page.goto(origin)
  await page.waitForSelector('h1#holdfast')
  return page
}

const hrefs = (page: Page, selector: string): Promise<string[]> =>
  page.$$eval(selector, (links) => links.map((link) => link.getAttribute('href') ?? ''))

async function search(page: Page, term: string): Promise<string> {
  await page.fill('input[type=search]', '')
  await page.waitForSelector('.matching-post', { state: 'detached' })
  await page.fill('input[type=search]', term)
  await page.waitForSelector('.results-status:not(:empty)')
  return (await hrefs(page, '.matching-post a')).slice(0, 5).join(' ')
}

describe.each(Object.entries(WIDTHS))('at %s width', (device, width) => {
  test('navigation and search lead to the right place', async ({ skip }) => {
    skip(browser === undefined, NO_BROWSER)
    const page = await open(width)
    const showSidebar = () => device === 'phone' && page.click('.sidebar-toggle-button')
    await showSidebar()
    await page.click('.sidebar-nav a:text-is("Architecture")')
    await page.click('.sidebar-nav a:text-is("A lock request")')
    await page.click('article a:has-text("grantableMode")')
    await page.waitForSelector('article pre:has-text("export function grantableMode")')

    await showSidebar()
    // The index is built in the background.
    await expect.poll(() => search(page, 'fencing')).not.toBe('')
    for (const [term, wanted] of Object.entries(SEARCHES))
      expect.soft(await search(page, term), term).toContain(wanted)
    await page.click('.matching-post a')
    const heading = page.locator('#leases-partitions-and-split-brain')
    await expect.poll(async () => Math.abs((await heading.boundingBox()).y)).toBeLessThan(200)
  })
})

test('no page in the navigation has a dead link or horizontal overflow', async ({ skip }) => {
  skip(browser === undefined, NO_BROWSER)
  const page = await open(WIDTHS.desktop)
  const targets = new Set([...site.keys()].map(routeOf))
  const links = new Set<string>()
  const widths = Object.values(WIDTHS)
  for (const route of readSections().flatMap(({ pages }) => pages.map(routeOf))) {
    await page.goto(origin + route)
    await page.waitForSelector(`article h1 a[href^="${route}?"]`)
    const ids = await page.$$eval('article [id]', (all) => all.map(({ id }) => id))
    for (const id of ids) targets.add(`${route}?id=${id}`)
    for (const href of await hrefs(page, 'article a[href]:not([href^=http])')) links.add(href)
    // Alternating the order saves one resize per page.
    for (const width of widths.reverse()) {
      await page.setViewportSize({ width, height: 800 })
      const overflow = await page.$$eval('html, article', (all) =>
        all.map((one) => one.scrollWidth - one.clientWidth),
      )
      expect.soft(overflow, `${route} at ${width} px`).toEqual([0, 0])
    }
  }
  expect(links.size).toBeGreaterThan(500)
  expect([...links].filter((link) => !targets.has(decodeURIComponent(link)))).toEqual([])
})

function routeOf(path: string): string {
  return `#/${path.replace(/\.md$/, '')}`
}
