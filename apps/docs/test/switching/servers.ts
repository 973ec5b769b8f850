/** A real Redis on loopback. A test is skipped where its server is not installed. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { tmpdir } from 'node:os'
import { hasPostgres } from '@holdfast/servers'
import getPort from 'get-port'
import type { TestContext } from 'vitest'

export const hasRedis = spawnSync('redis-server', ['--version']).error === undefined

export function needRedis({ skip }: TestContext): void {
  skip(!hasRedis, 'redis-server is not installed')
}

export function needPostgres({ skip }: TestContext): void {
  skip(!hasPostgres, 'PostgreSQL is not installed')
}

export async function startRedis() {
  const port = await getPort()
  const flags = ['--port', String(port), '--bind', '127.0.0.1', '--save', '']
  const server = spawn('redis-server', flags, {
    cwd: tmpdir(),
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const ended = once(server, 'close')
  let said = ''
  await new Promise<void>((resolve, reject) => {
    server.stdout.on('data', (chunk) => {
      said += chunk
      if (said.includes('Ready to accept connections')) resolve()
    })
    ended.then(() => reject(new Error(`redis-server did not start:\n${said}`)), reject)
  })
  return {
    url: `redis://127.0.0.1:${port}`,
    async stop(): Promise<void> {
      server.kill('SIGKILL')
      await ended
    },
  }
}
