import { Redis } from 'ioredis'
import type { Pair } from '../measure/lanes.ts'
import { type BaselineLocks, findProgram, type Server, startServer } from './server.ts'

/** Deletes the key only when it still has the token that its owner set. */
const UNLOCK =
  "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0"
const TTL_MS = 30_000

export function startRedis(): Promise<Server> {
  const program = findProgram('redis-server')
  return startServer({
    program,
    args: (port) => ['--port', String(port), '--bind', '127.0.0.1', '--save', ''],
  })
}

/** 20 bytes, as in the documentation of Redis. */
function redisToken(number: number): string {
  return `token-${String(number).padStart(14, '0')}`
}

const KEYS_AT_ONCE = 10_000

/** Sets keys that do the work of locks: each has a token and a time to live. */
export async function setKeys(client: Redis, many: number): Promise<void> {
  for (let set = 0; set < many; set += KEYS_AT_ONCE) {
    const pipeline = client.pipeline()
    for (let key = set; key < set + KEYS_AT_ONCE; key += 1) {
      pipeline.set(`order/${key}`, redisToken(key), 'PX', 600_000, 'NX')
    }
    await pipeline.exec()
  }
}

export interface RedisLocks extends BaselineLocks {
  /** Does not wait for the answer to the unlock. */
  readonly pairWithoutWait: Pair
  /** Like `pair`, over a connection without pipelining. */
  readonly pairAlone: Pair
  readonly client: Redis
  /** Resolves with the function that unlocks. */
  acquire(key: string): Promise<() => Promise<unknown>>
}

/** The lock that the documentation of Redis recommends: `SET NX PX` with a token, and a script. */
export async function openRedisLocks(port: number, inFlight: number): Promise<RedisLocks> {
  // `ioredis` is well maintained, and the fastest such client. Here it pipelines the commands of one event
  // loop turn.
  const client = new Redis({ host: '127.0.0.1', port, enableAutoPipelining: inFlight > 1 })
  const plain = inFlight > 1 ? new Redis({ host: '127.0.0.1', port }) : client
  const script = String(await client.script('LOAD', UNLOCK))
  let number = 0
  const lock = async (from: Redis, key: string): Promise<string> => {
    number += 1
    const token = redisToken(number)
    if ((await from.set(key, token, 'PX', TTL_MS, 'NX')) !== 'OK') throw new Error('not free')
    return token
  }
  const pairOf =
    (from: Redis): Pair =>
    async (lane) => {
      const key = `lane/${lane}`
      await from.evalsha(script, 1, key, await lock(from, key))
    }
  return {
    client,
    async acquire(key) {
      const token = await lock(client, key)
      return () => client.evalsha(script, 1, key, token)
    },
    pair: pairOf(client),
    pairAlone: pairOf(plain),
    async pairWithoutWait(lane) {
      const key = `lane/${lane}`
      void client.evalsha(script, 1, key, await lock(client, key))
    },
    [Symbol.dispose]() {
      client.disconnect()
      plain.disconnect()
    },
  }
}
