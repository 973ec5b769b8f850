import { once } from 'node:events'
import { createServer } from 'node:http'
import { extname } from 'node:path'
import type { Site } from './build.ts'

const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html',
  '.css': 'text/css',
  '.js': 'text/javascript',
  '.png': 'image/png',
  '.svg': 'image/svg+xml',
}

/** Serves the site from memory, on loopback. */
export async function serveSite(site: Site, port: number): Promise<AsyncDisposable> {
  const server = createServer(({ url = '/' }, response) => {
    const path = url.slice(1).split('?')[0] || 'index.html'
    const type = TYPES[extname(path)] ?? 'text/plain; charset=utf-8'
    response.writeHead(site.has(path) ? 200 : 404, { 'content-type': type }).end(site.get(path))
  })
  await once(server.listen(port, '127.0.0.1'), 'listening')
  return server
}
