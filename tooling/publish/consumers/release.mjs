// Starts a node, and prints the release that its status and its metrics tell.
import { createNode } from '@holdfast/node'

async function main() {
  const port = Number(process.env.PORT)
  const node = await createNode({ name: 'n1', listen: { port: 0 }, http: { port } })
  const cluster = await node.connect()
  await cluster.lockspace('names').request('name', () => undefined)
  const { members } = await cluster.status()
  const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text()
  console.log(members[0].release, /^holdfast_build_info\{version="(.*?)"/m.exec(metrics)[1])
  await cluster.close()
  await node.close()
}

void main()
