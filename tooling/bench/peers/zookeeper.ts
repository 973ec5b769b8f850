import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import zookeeper from 'node-zookeeper-client'
import type { Use } from '../measure/lanes.ts'
import { findProgram, type Server, startServer } from './server.ts'

export function startZooKeeper(): Promise<Server> {
  const jar = findProgram('zookeeper', '/usr/share/java/zookeeper.jar')
  return startServer({
    program: findProgram('java'),
    prepare: (folder, port) =>
      writeFileSync(
        join(folder, 'zoo.cfg'),
        `dataDir=${folder}\nclientPortAddress=127.0.0.1\nclientPort=${port}\nadmin.enableServer=false\n`,
      ),
    args: () => ['-cp', jar, 'org.apache.zookeeper.server.ZooKeeperServerMain', './zoo.cfg'],
  })
}

/** Creates an ephemeral node, and then deletes it. The usual lock recipe needs one call more. */
export async function openLocks(port: string): Promise<Use> {
  const client = zookeeper.createClient(`127.0.0.1:${port}`)
  client.connect()
  await once(client, 'connected')
  const create = promisify((path: string, done: (error: unknown) => void) =>
    client.create(path, zookeeper.CreateMode.EPHEMERAL, done),
  )
  const remove = promisify(client.remove.bind(client))
  return async (lane) => {
    await create(`/lane-${lane}`)
    await remove(`/lane-${lane}`)
  }
}
