// @module-tag extended
import { once } from 'node:events'
import { createServer } from 'node:http'
import { handOver } from '@holdfast/client'
import { semaphore } from '@holdfast/client/recipes'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { browserPath, launch } from './browser.ts'
import { deadlock, serve } from './served.ts'

const browser = browserPath === undefined ? undefined : await launch()
afterAll(() => browser?.close())

const inChromium = (name: string, body: () => Promise<void>) =>
  test(name, ({ skip }) => (browser === undefined ? skip('Chromium is not installed') : body()))

async function open(address: string) {
  const page = await browser.newPage()
  onTestFinished(() => page.close())
  page.setDefaultTimeout(300_000)
  const [faults, requests] = [[] as string[], [] as string[]]
  page.on('pageerror', (error) => faults.push(error.message))
  page.on('console', (message) => message.type() === 'error' && faults.push(message.text()))
  page.on('request', (request) => requests.push(request.url()))
  await page.goto(address)
  const says = (selector: string, text: string | RegExp) =>
    expect.poll(() => page.locator(selector).first().textContent()).toMatch(text)
  return { page, faults, requests, says }
}

inChromium(
  'the page follows a cluster into a circle, by keyboard, and keeps names as text',
  async () => {
    await using served = await serve()
    const { page, faults, requests, says } = await open(served.address)
    await says('[role=status]', 'All is well.')
    await says('#members', 'member, leads')

    const markup = '<img src=x onerror=alert(1)>'
    const billing = (await served.program(`billing${markup}`)).lockspace('shop')
    const shipping = (await served.program('shipping')).lockspace('shop')
    await shipping.acquire(Uint8Array.of(0, 255))
    await deadlock([billing, markup], [shipping, 'stock', { label: `for ${markup}` }])
    await says('[role=status]', `billing${markup} and shipping wait for each other, in a cycle`)
    await says('#waits', `shop/${markup}`)
    await says('#waits small', `for ${markup}`)
    await says('#sessions', 'shipping')
    await says('figure:has-text("Calls that wait") b', '2')
    await says('figure:has-text("Grants per second") b', /\d/)

    await page.keyboard.press('Tab')
    await page.keyboard.press('Tab')
    await page.keyboard.press('Enter')
    await says('#chain details', `shop/${markup} → billing${markup}: held in EX`)
    expect(await page.locator('#chain .arrow.circle').count()).toBe(4)
    expect(await page.evaluate('document.activeElement.id')).toBe('chain')
    await page.keyboard.press('Escape')
    await says('#chain', 'The worst chain')
    expect(await page.evaluate('document.activeElement.textContent')).toBe('shop/stock')

    await page.keyboard.type('/shop/hex:00ff')
    await expect.poll(() => page.locator('#locks a').allTextContents()).toEqual(['shop/hex:00ff'])
    await page.locator('#locks a').press('Enter')
    await says('#chain details', 'shop/hex:00ff → shipping: held in EX')

    const background = () => page.evaluate('getComputedStyle(document.body).backgroundColor')
    const light = await background()
    await page.emulateMedia({ colorScheme: 'dark' })
    expect(await background()).not.toBe(light)
    expect(await page.locator('img').count()).toBe(0)
    expect(requests.filter((url) => !url.startsWith(served.address))).toEqual([])
    expect(faults).toEqual([])

    await served.node.close()
    await says('[role=status]', 'No node answers')
    await served.running.close()
    await says('[role=status]', 'The console does not answer')
  },
)

inChromium('the page opens with the worst chain, and a phone shows all of it', async () => {
  await using served = await serve()
  const pod = 'billing-worker-7d9f8b6c5d-x2x4z'
  const uuid = (at: number) => `invoice/550e8400-e29b-41d4-a716-44665544000${at}`
  const [stuck, tasks] = [await served.program('stuck-service'), await served.program(pod)]
  await stuck.lockspace('shop').acquire(uuid(0), { range: { start: 2n ** 62n, end: 2n ** 63n } })
  const shop = tasks.lockspace('shop')
  for (let at = 0; at < 12; at += 1) shop.enqueue({ name: uuid(0), mode: 'EX', alone: true })
  await deadlock([shop, uuid(1)], [shop, uuid(2)])
  const { page, faults, says } = await open(served.address)
  await says('[role=status]', `${pod} waits for itself, in a cycle.`)
  await expect.poll(() => page.locator('#chain .arrow.circle').count()).toBe(4)
  expect(await page.locator('#waits tbody tr').count()).toBe(3)
  await says('#waits tr:nth-child(3)', /stuck-service.*12/s)
  for (const width of [1200, 390]) {
    await page.setViewportSize({ width, height: 844 })
    const clipped = () =>
      [...document.querySelectorAll('html, .rows, .drawing, td, figcaption')]
        .filter((one) => one.scrollWidth > one.clientWidth + 1)
        .map((one) => one.textContent)
    await expect.poll(() => page.evaluate(clipped)).toEqual([])
  }
  const heightOf = async (selector) => (await page.locator(selector).first().boundingBox()).height
  expect(await heightOf('#waits .name')).toBeLessThan(40)
  expect(await heightOf('[role=status]')).toBeLessThan(100)
  expect(faults).toEqual([])
})

inChromium('a history of one sample is drawn', async () => {
  await using served = await serve()
  const page = await browser.newPage()
  onTestFinished(() => page.close())
  const sample = { time: 1.8e9, grantsPerSecond: 0, meanWaitMs: 0, waiting: 77, longestWaitMs: 0 }
  await page.route(/\/state\?/, async (route) => {
    const state = await fetch(route.request().url()).then((answer) => answer.json())
    await route.fulfill({ json: { ...state, history: [sample] } })
  })
  await page.addInitScript(() => {
    const { fillText } = CanvasRenderingContext2D.prototype
    globalThis.marks = new Set()
    CanvasRenderingContext2D.prototype.fillText = function (text, ...place) {
      if (globalThis.marks.add(text).size > 100) throw new Error('too many marks')
      fillText.call(this, text, ...place)
    }
  })
  await page.goto(served.address)
  await expect
    .poll(() => page.evaluate('[...marks].some((one) => /^(−|now)/.test(one))'))
    .toBe(true)
  const marks = await page.evaluate('[...marks].filter((one) => /^(−|now)/.test(one))')
  // The page goes on polling, so the handler must end before the server does.
  await page.unrouteAll({ behavior: 'wait' })
  expect(marks.filter((one) => one !== '−1 s')).toEqual(['−2 s', 'now'])
})

inChromium('another page gets nothing of the console, even with its address', async () => {
  await using served = await serve()
  const other = createServer((_, response) => response.end('another page')).listen(0, '127.0.0.1')
  onTestFinished(() => void other.close().closeAllConnections())
  await once(other, 'listening')
  const { page } = await open(`http://127.0.0.1:${other.address().port}/`)
  const read = (address) =>
    fetch(`${address}state`).then(
      () => 'read',
      () => 'failed',
    )
  expect(await page.evaluate(read, served.address)).toBe('failed')
  const answer = page.waitForResponse(served.address)
  await page.evaluate((address) => location.assign(address), served.address)
  expect((await answer).status()).toBe(403)
})

inChromium('the page shows who is next, all who share a lock, and names as written', async () => {
  await using served = await serve()
  const spaceOf = async (name: string) => (await served.program(name)).lockspace('shop')
  const name = '👩‍💻 می‌خواهم'
  for (let at = 1; at <= 11; at += 1)
    await (await spaceOf(`reader-${at}`)).acquire(name, { mode: 'PR' })
  for (const program of ['oldest', 'later', 'urgent']) {
    const space = await spaceOf(program)
    space.enqueue({ name, mode: 'EX', atHead: program === 'urgent' })
    await space.whoHas(name)
  }
  const jobs = await spaceOf('jobs')
  for (const _ of [1, 2]) await semaphore(jobs, 'exports', { slots: 3 }).acquire()
  await handOver(await jobs.acquire('parcel'))
  await jobs.acquire('a\u202eb')
  const { page, faults, says } = await open(served.address)
  await says('#waits a', `shop/${name}`)
  await says('#locks', 'shop/hex:61e280ae62')
  await says('#locks h2', 'Locks: 15 held')
  await says('#chain details', `urgent → shop/${name}: next, for EX`)
  await says('#chain details', '2 more calls')
  await says('#chain details', '3 more holders')
  expect(await page.locator('#chain .box:has-text("reader-")').count()).toBe(8)
  expect(faults).toEqual([])
})
