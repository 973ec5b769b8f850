// @module-tag extended
/** Runs the programs that the page on systems names. A test is skipped where its program is not installed. */
import { execFile, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { connect } from '@holdfast/client'
import { createNode } from '@holdfast/node'
import getPort from 'get-port'
import { expect, onTestFinished, type TestContext, test } from 'vitest'

const pathOf = (file: string): string => fileURLToPath(new URL(file, import.meta.url))
const certificates = pathOf('../../../packages/transport-ws/test/certificates/')
const ca = readFileSync(join(certificates, 'authority.pem'))
const token = 'the-token-of-all-clients'
const env = { ...process.env, PATH: `${process.env['PATH']}:/usr/sbin`, DENO_NO_UPDATE_CHECK: '1' }

function need(program: string, { skip }: TestContext): void {
  skip(spawnSync(program, ['-v'], { env }).error !== undefined, `${program} is not installed`)
}

function hasOldBun(): boolean {
  const version = spawnSync('bun', ['-v'], { env, encoding: 'utf8' }).stdout
  return version.localeCompare('1.5', 'en', { numeric: true }) < 0
}

/** Resolves with what the command prints. Rejects when it fails. */
async function holdfast(words: string[], variables: object, flags: string[] = []): Promise<string> {
  const command = ['--conditions=@holdfast/source', ...flags, pathOf('../../cli/src/main.ts')]
  const options = { env: { ...env, HOLDFAST_CLIENT_TOKEN: token, ...variables } }
  return (await promisify(execFile)(process.execPath, [...command, ...words], options)).stdout
}

function startNode(port: number) {
  return createNode({ name: 'n1', listen: { port }, clientToken: token, quickStart: true })
}

/** Starts nginx with the lines of the page. Only its ports and the paths of its certificate differ. */
function startNginx(scheme: string, port: number, nodePort: number): void {
  const [, shown = ''] =
    /```nginx\n(.*?)```/s.exec(readFileSync(pathOf('../operations/systems.md'), 'utf8')) ?? []
  const server = (scheme === 'wss' ? shown : shown.replace(/ ssl(?=;)|ssl_.*/g, ''))
    .replace('443', `127.0.0.1:${port}`)
    .replace(':7400', `:${nodePort}`)
    .replaceAll('/etc/nginx/gateway', join(certificates, 'n1'))
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-nginx-'))
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
    .map((kind) => `${kind}_temp_path ${kind};`)
    .join(' ')
  const http = `http { access_log off; ${temporary} ${server} }`
  const file = join(folder, 'nginx.conf')
  writeFileSync(
    file,
    `daemon off; master_process off; pid pid; error_log stderr emerg; events {} ${http}`,
  )
  const nginx = spawn('nginx', ['-p', folder, '-c', file], { env, stdio: 'inherit' })
  const ended = once(nginx, 'close')
  onTestFinished(async () => {
    nginx.kill('SIGKILL')
    await ended
    rmSync(folder, { recursive: true })
  })
}

test.for(['wss', 'ws'])(
  'a program works through nginx over %s, also while its node restarts',
  async (scheme, context) => {
    need('nginx', context)
    const first = await startNode(0)
    onTestFinished(() => first.close())
    const [port, nodePort] = [
      await getPort({ host: '127.0.0.1' }),
      Number(new URL(first.address).port),
    ]
    startNginx(scheme, port, nodePort)
    const address = `${scheme}://127.0.0.1:${port}/locks`
    const options = { token, tls: { ca }, patienceMs: 60_000, follow: false }
    await using early = await connect(address, options)
    expect(await early.lockspace('s').request('a', () => 'ran')).toBe('ran')
    const wrong = connect(address, { ...options, token: 'not-the-right-token' })
    await expect(wrong).rejects.toThrow('is the token right')
    const authority = { HOLDFAST_TLS_CA: join(certificates, 'authority.pem') }
    const words = ['run', '--address', address, '-w', '60s', 'job', '--', 'echo', 'ran']
    expect(await holdfast(words, authority)).toBe('ran\n')

    await first.close()
    const connecting = connect(address, options)
    await expect(connect(address, { ...options, patienceMs: 0 })).rejects.toThrow(
      /502: no node answers behind the proxy$/,
    )
    const asking = early.lockspace('s').request('b', () => 'ran')
    await using _ = await startNode(nodePort)
    await using late = await connecting
    expect([await asking, late.node]).toEqual(['ran', 'n1'])
  },
)

test.for([
  ['bun', '--no-install'],
  ['deno', 'run --no-lock --allow-net --allow-env --allow-sys --allow-read'],
] as const)(
  'under %s a program keeps its lock while it blocks',
  async ([runtime, flags], context) => {
    need(runtime, context)
    context.skip(runtime === 'bun' && hasOldBun(), 'bun is older than 1.5')
    await using node = await startNode(0)
    const program = [...flags.split(' '), '--conditions=@holdfast/source', pathOf('blocks.ts')]
    const { stdout } = await promisify(execFile)(runtime, [...program, node.address], { env })
    expect(stdout).toBe('held\n')
  },
)

test('as on Windows, without user numbers, a command talks to a node', async () => {
  await using node = await startNode(0)
  const windows = `Object.defineProperty(process, 'platform', { value: 'win32' })
    for (const name of ['getuid', 'geteuid', 'getgid', 'getegid']) delete process[name]`
  const flags = [`--import=data:text/javascript,${encodeURIComponent(windows)}`]
  expect(
    await holdfast(['sessions'], { HOLDFAST_ADDRESS: node.address, TEMP: tmpdir() }, flags),
  ).toMatch(/^\w{8} +n1 +\(this command\)/m)
})
