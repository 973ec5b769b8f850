// @module-tag extended
/** Two clusters share a machine and a server. */
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { handOver, redeem } from '@holdfast/client'
import { createNode } from '@holdfast/node'
import { hasEtcd, hasPostgres, startEtcd, startPostgres } from '@holdfast/servers'
import type { Store } from '@holdfast/store'
import { etcd } from '@holdfast/store-etcd'
import { postgres } from '@holdfast/store-postgres'
import { sqlite } from '@holdfast/store-sqlite'
import getPort from 'get-port'
import { expect, onTestFinished, test } from 'vitest'
import { newFolder } from './servers.ts'

type Options = { readonly store: Store; readonly cluster?: string }

async function start(options: Options) {
  const node = await createNode({ ...options, listen: { port: 0 }, quickStart: true })
  onTestFinished(() => node.close())
  const cluster = await node.connect()
  const stop = async (): Promise<void> => {
    await cluster.close()
    await node.leave()
    await node.close()
  }
  return { space: cluster.lockspace('s'), stop }
}

/** The blog starts later, so its record is the newer one. It runs while the shop restarts, and then the other way round. */
async function expectApart(optionsOf: (name: 'shop' | 'blog') => Options): Promise<void> {
  const handOverIn = async ({ space }: Awaited<ReturnType<typeof start>>) =>
    await handOver(await space.acquire('job'), { withinMs: 3_600_000 })
  const shop = await start(optionsOf('shop'))
  const ofShop = await handOverIn(shop)
  await shop.stop()
  // A cluster takes its era from the clock.
  await delay(1_000)
  const blog = await start(optionsOf('blog'))
  const ofBlog = await handOverIn(blog)
  expect((await redeem((await start(optionsOf('shop'))).space, ofShop)).held).toBe(true)
  await blog.stop()
  expect((await redeem((await start(optionsOf('blog'))).space, ofBlog)).held).toBe(true)
}

test.runIf(hasPostgres).each(['table=NAME.holdfast', 'table=NAME', 'schema=NAME'])(
  'on PostgreSQL with %s (skipped where it is not installed)',
  async (query) => {
    const server = await startPostgres()
    onTestFinished(() => server.stop())
    await server.sql('CREATE SCHEMA shop; CREATE SCHEMA blog')
    await expectApart((name) => ({
      store: postgres(`${server.urlOf()}?${query.replace('NAME', name)}`),
    }))
  },
)

test.runIf(hasEtcd)('under two prefixes of etcd (skipped where it is not installed)', async () => {
  const host = `127.0.0.1:${await getPort()}`
  const server = startEtcd({ cwd: newFolder(), url: `http://${host}` })
  onTestFinished(() => server.kill())
  await server.until(() => fetch(`http://${host}/health`))
  await expectApart((name) => ({ store: etcd(`etcd://${host}/${name}`) }))
})

test.each(['file', 'name'])('on SQLite, each with its own %s', async (part) => {
  const folder = newFolder()
  await expectApart((name) =>
    part === 'file'
      ? { store: sqlite(join(folder, name)) }
      : { store: sqlite(join(folder, 'both')), cluster: name },
  )
})
