import { connect } from '@holdfast/client'
import { createNode } from '@holdfast/node'
import { afterAll } from 'vitest'

/** Starts a node in this process, which the commands of this process find. Resolves with a way to connect programs. */
export async function startOneNode() {
  const token = 'a-token-for-the-clients'
  const node = await createNode({
    name: 'n1',
    listen: { port: 0 },
    quickStart: true,
    clientToken: token,
  })
  Object.assign(process.env, { HOLDFAST_ADDRESS: node.address, HOLDFAST_CLIENT_TOKEN: token })
  afterAll(() => node.close())
  return async (name: string) => {
    const cluster = await connect(node.address, { token, name })
    await cluster.ready()
    return cluster
  }
}
