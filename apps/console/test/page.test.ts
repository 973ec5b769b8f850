import { once } from 'node:events'
import { createServer } from 'node:http'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { browserPath, launch } from './browser.ts'
import { serve } from './served.ts'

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
    await billing.acquire(markup)
    await shipping.acquire('stock')
    await shipping.acquire(Uint8Array.of(0, 255))
    billing.enqueue({ name: 'stock', mode: 'EX', alone: true, label: `for ${markup}` })
    shipping.enqueue({ name: markup, mode: 'PR', alone: true })
    await says('[role=status]', `billing${markup} and shipping wait for each other, in a circle`)
    await says('#waits', `shop/${markup}`)
    await says('#waits small', `for ${markup}`)
    await says('#sessions', 'shipping on')
    await says('figure:has-text("Calls that wait") b', '2')
    await says('figure:has-text("Grants per second") b', /\d/)

    await page.keyboard.press('Tab')
    await page.keyboard.press('Enter')
    await says('#chain details', `shop/${markup} → billing${markup}: held in EX`)
    expect(await page.locator('#chain .arrow.circle').count()).toBe(4)
    expect(await page.evaluate('document.activeElement.id')).toBe('chain')
    await page.keyboard.press('Escape')
    await says('#chain', 'Choose a lock')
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
