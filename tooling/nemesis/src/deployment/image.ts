/**
 * Builds the replica as a service's image has it: one bundle, with the node's thread as a text, as in the
 * published package. Loading hundreds of TypeScript files would count as a pause.
 */
import { writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build, type PluginBuild } from 'esbuild'

export const REPLICA = 'replica.mjs'
const REQUIRE = "const require = process.getBuiltinModule('module').createRequire(import.meta.url);"

export async function buildReplica(folder: string, entry = 'replica.ts'): Promise<void> {
  const node = dirname(fileURLToPath(import.meta.resolve('@holdfast/node')))
  const thread = await bundle(join(node, 'thread/node-thread.ts'), 'iife', '')
  const replica = await bundle(join(import.meta.dirname, entry), 'esm', thread)
  await writeFile(join(folder, REPLICA), REQUIRE + replica)
}

async function bundle(entry: string, format: 'iife' | 'esm', thread: string): Promise<string> {
  const setup = ({ onLoad }: PluginBuild): void => {
    onLoad({ filter: /node.src.thread.thread-code\.ts$/ }, () => ({
      contents: `export const threadCode = () => ${JSON.stringify(thread)}`,
    }))
    onLoad({ filter: /ws-library\.ts$/ }, () => ({
      contents: "export const wsLibrary = () => require('ws')",
    }))
  }
  const { outputFiles } = await build({
    entryPoints: [entry],
    bundle: true,
    format,
    platform: 'node',
    conditions: ['@holdfast/source'],
    external: ['pg-native', 'pg-cloudflare'],
    plugins: [{ name: 'as-published', setup }],
    logLevel: 'error',
    write: false,
  })
  return outputFiles.map(({ text }) => text).join('')
}
