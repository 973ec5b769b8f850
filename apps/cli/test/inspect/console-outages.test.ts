// @module-tag extended
/** The command `holdfast console` in Chromium, on nodes that are processes. */
import { connect, type Lock } from '@holdfast/client'
import { afterAll, expect, onTestFinished, test } from 'vitest'
// @boundaries-ignore Both packages start Chromium in the same way.
import { browserPath, launch } from '../../../console/test/browser.ts'
import { launchPlayCluster, startPlayCluster } from '../support/play-cluster.ts'
import { startCommand } from '../support/running.ts'
import { Tunnel } from '../support/tunnel.ts'

const inChromium = test.skipIf(browserPath === undefined)
const browser = browserPath === undefined ? undefined : await launch()
afterAll(() => browser?.close())
const cluster = await startPlayCluster({ nodes: 3 })

async function startAt(node: string, { variables } = cluster): Promise<URL> {
  const running = startCommand(['console', '--port', '0', '--address', node], variables)
  onTestFinished(() => void running.child.kill('SIGKILL'))
  await running.said('/\n')
  return new URL(running.stdout().trim())
}

async function open(address: URL) {
  const page = await browser.newPage()
  onTestFinished(() => page.close())
  await page.goto(address.href)
  const textOf = (selector: string) => page.locator(selector).first().textContent()
  const says = (selector: string, text: string | RegExp, timeout = 30_000) =>
    expect.poll(() => textOf(selector), { timeout }).toMatch(text)
  await says('[role=status]', 'All is well.')
  return { page, says, textOf }
}

inChromium('a page whose connection hangs says that its data is old, and recovers', async () => {
  const address = await startAt(cluster.addressOf('n2'))
  using tunnel = await Tunnel.open(address.href)
  address.port = new URL(tunnel.address).port
  const { page, says, textOf } = await open(address)
  const silence = tunnel.silence(8_000)
  await says('[role=status]', 'data is old', 7_000)
  expect(await textOf('header')).toMatch(/\d s old, through n2/)
  expect(await page.locator('figure.stale b').allTextContents()).toEqual(
    Array(4).fill(expect.stringMatching(/ s old$/)),
  )
  await silence
  tunnel.cut()
  await says('[role=status]', 'All is well.')
  await says('header', 'Live')
  expect(await page.locator('figure.stale').count()).toBe(0)
})

inChromium('the page goes on when the connection to its node hangs', async () => {
  using tunnel = await Tunnel.open(cluster.addressOf('n2'))
  const { says } = await open(await startAt(tunnel.address))
  await tunnel.silence(0)
  await using program = await connect(cluster.addressOf('n3'), cluster.login)
  await program.lockspace('shop').acquire('after-the-hang')
  await says('#locks', 'shop/after-the-hang')
  await says('header', 'Live')
})

inChromium('the page goes on through another node when its only one is killed', async () => {
  const { says } = await open(await startAt(cluster.addressOf('n1')))
  await says('header', 'Live, through n1')
  await cluster.endNode('n1', 'SIGKILL')
  await says('header', /Live, through n[23]/)
  await says('[role=status]', 'n1 is away')
  await using program = await connect(cluster.addressOf('n3'), cluster.login)
  await program.lockspace('shop').acquire('after-the-kill')
  await says('#locks', 'shop/after-the-kill')
})

inChromium('after a failover, "next" is the waiter that is granted next', async () => {
  await using own = await launchPlayCluster({ nodes: 3 })
  const programAt = async (node: string, name: string) => {
    const program = await connect(own.addressOf(node), { ...own.login, name, direct: false })
    onTestFinished(() => program.close())
    return program
  }
  // The first user's node masters the name, so the queue is rebuilt from the waiters of three nodes.
  const holder = await programAt('n1', 'holder')
  let lock = await holder.lockspace('shop').acquire('order')
  const grants = new Map<string, Promise<Lock>>()
  for (const [at, node] of ['n1', 'n3', 'n2', 'n1'].entries()) {
    const space = (await programAt(node, `waiter-${at}`)).lockspace('shop')
    grants.set(`waiter-${at}`, space.acquire('order'))
    await space.whoHas('order')
  }
  const { page, says } = await open(await startAt(own.addressOf('n2'), own))
  await own.endNode('n1', 'SIGKILL')
  await expect.poll(() => holder.node !== 'n1' && holder.canGrant, { timeout: 30_000 }).toBe(true)
  await says('[role=status]', 'n1 is away')
  for (let name = 'holder'; grants.size > 1;) {
    await says('#locks', name)
    await says('#chain details', new RegExp(`(${[...grants.keys()].join('|')}) → shop/order: next`))
    const text = await page.locator('#chain details').first().textContent()
    await lock.unlock()
    ;[name, lock] = await Promise.race([...grants].map(async ([who, one]) => [who, await one]))
    expect(text).toContain(`${name} → shop/order: next`)
    grants.delete(name)
  }
})
