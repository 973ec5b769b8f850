import { Redis } from 'ioredis'
import { Semaphore } from 'redis-semaphore'
import { SLOTS, type Use } from '../measure/lanes.ts'
import { findProgram, type Server, startServer } from './server.ts'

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

interface Concurrency {
  readonly inFlight?: number
  readonly connections?: number
}

/** Where calls share a connection, it pipelines the commands of one event loop turn. */
export function connectToRedis(
  port: number | string,
  { inFlight = 1, connections = 1 }: Concurrency = {},
): Redis {
  const enableAutoPipelining = inFlight > connections
  return new Redis({ host: '127.0.0.1', port: Number(port), enableAutoPipelining })
}

/** The lock that the documentation of Redis recommends: `SET NX PX` with a token, and a script. */
export async function openLocks(port: string, spec: Concurrency, waits = true): Promise<Use> {
  const client = connectToRedis(port, spec)
  const script = String(await client.script('LOAD', UNLOCK))
  let number = 0
  return async (lane, job) => {
    number += 1
    const [key, token] = [`lane/${lane}`, redisToken(number)]
    if ((await client.set(key, token, 'PX', TTL_MS, 'NX')) !== 'OK') throw new Error('not free')
    if (job !== undefined) await job()
    const unlocked = client.evalsha(script, 1, key, token)
    if (waits) await unlocked
  }
}

/** Does not wait for the answer to the unlock. */
export function openReleasing(port: string, spec: Concurrency): Promise<Use> {
  return openLocks(port, spec, false)
}

/** It polls at its default interval of 10 ms. */
export async function openSemaphore(port: string, spec: Concurrency): Promise<Use> {
  const client = connectToRedis(port, spec)
  await client.ping()
  return async (_, job) => {
    const slot = new Semaphore(client, 'jobs', SLOTS, { acquireTimeout: Infinity })
    await slot.acquire()
    await job?.()
    await slot.release()
  }
}
