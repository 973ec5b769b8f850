// What a test does with Holdfast, under any runner and in any environment.
const assert = require('node:assert')
const { execFile } = require('node:child_process')
const { promisify } = require('node:util')

const { ADDRESS } = process.env

/** Waits for longer than a session lives without a keepalive. No fake reaches another process. */
const waitLong = () => promisify(execFile)('sleep', ['3'])

async function useValues({ json }, cluster) {
  const space = cluster.lockspace('names')
  const { signal } = new AbortController()
  const lock = await space.acquire(Buffer.from('name'), { useValue: true, signal })
  await lock.convert('PR', { value: json().of({ said: 'hello' }) })
  const reader = await space.acquire('name', { mode: 'PR', useValue: true })
  assert.equal(reader.read(json()).value.said, 'hello')
  await cluster.close()
}

exports.cases = {
  async 'values pass by each transport, and by the thread'({ client }) {
    await useValues(client, await client.connect(ADDRESS))
    await useValues(client, await client.connect(ADDRESS.replace('ws:', 'tcp:')))
    await useValues(client, await client.connect(ADDRESS, { mayBlockMs: 60_000 }))
  },

  async 'values pass to a node in this process'({ client, node }) {
    const own = await node.createNode({ name: 'n1', listen: { port: 0 } })
    await useValues(client, await own.connect())
    await useValues(client, await client.connect(own.address))
    await own.close()
  },

  async 'values pass to a node in a thread, on a custom store'({ client, node }) {
    let record
    const store = {
      description: `memory:${process.pid}`,
      check: async () => undefined,
      read: async () => record,
      async swap(_, expected, next) {
        if (record?.stamp === expected) record = next
        return record === next
      },
      close: async () => undefined,
    }
    const outside = []
    const onEvent = ({ kind, part }) => kind === 'no-thread' && outside.push(part)
    const cluster = await node.embed({ store, onEvent, listen: { port: 0 }, quickStart: true })
    await assert.rejects(cluster.embedded.renewTls({}), node.NodeError)
    await useValues(client, cluster)
    assert.equal(outside.join(), 'store')
  },

  async 'the kit, the recipes and Web Locks share the classes of the client'(modules) {
    const { client, testing, recipes, webLocks } = modules
    const cluster = await testing.testCluster()
    await cluster.makeBusy('names', 'busy')
    const space = cluster.lockspace('names')
    await assert.rejects(space.acquire('busy', { noQueue: true }), client.LockDeniedError)
    const controller = new AbortController()
    const waiting = recipes.requestAll(space, ['busy'], () => 'ran', { signal: controller.signal })
    controller.abort('enough')
    await assert.rejects(waiting, (reason) => reason === 'enough')
    const { signal } = new AbortController()
    assert.equal(await webLocks.webLocks(cluster).request('web', { signal }, () => 'ran'), 'ran')
    await useValues(client, cluster)
  },

  async 'a refused connection tells its cause'({ client, node }) {
    const gone = await node.createNode({ name: 'n1', listen: { port: 0 } })
    const { address } = gone
    await gone.close()
    await assert.rejects(client.connect(address, { patienceMs: 0 }), client.ConnectError)
  },

  async 'a lock stays, and a time limit passes'({ client }) {
    const [holder, other] = [await client.connect(ADDRESS), await client.connect(ADDRESS)]
    const lock = await holder.lockspace('names').acquire('stays')
    await waitLong()
    lock.assertHeld()
    const late = other.lockspace('names').acquire('stays', { timeoutMs: 50 })
    await assert.rejects(late, client.LockTimeoutError)
    await Promise.all([holder.close(), other.close()])
  },
}
