// @module-tag extended
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { fileURLToPath } from 'node:url'
import { createNode } from '@holdfast/node'
import { readConfiguration } from '@holdfast/node/internal/settings'
import getPort from 'get-port'
import { expect, onTestFinished, test } from 'vitest'
import { parse, parseAllDocuments } from 'yaml'

const pathOf = (name: string): string => fileURLToPath(new URL(`../${name}`, import.meta.url))
const read = (name: string): string => readFileSync(pathOf(name), 'utf8')

/** The commands of the pages for operators, by the heading of their section. Each page goes on with the cluster of the last. */
const sections = [
  'operations/operating.md',
  'operations/troubleshooting.md',
  'operations/maintenance.md',
  'operations/lost-disks.md',
]
  .flatMap((page) => read(page).split(/^##+ /m))
  .map((text) => ({
    heading: text.slice(0, text.indexOf('\n')),
    commands: [...text.matchAll(/^```sh\n(.*?)^```/gms)].map(([, block]) => block).join(''),
  }))
  .filter(({ commands }) => commands !== '')
const isAlone = ({ heading }: { heading: string }) => heading === 'One machine'

/** The machines that die before a section. */
const lost = { 'Replace a machine': 'n3', 'When most disks are lost': 'n1 n2' }

/** Runs the commands of these sections. Resolves with the output of each, by its heading. */
async function follow(chosen: typeof sections): Promise<Record<string, string>> {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-operating-'))
  const [port = 0, httpPort = 0] = [await getPort(), await getPort()]
  const here = (text: string): string =>
    text
      .replaceAll('10.0.0.', '127.0.0.')
      .replaceAll('/etc/holdfast', join(root, 'etc'))
      .replaceAll('/var/lib/holdfast', join(root, 'lib'))
      .replaceAll(':7400', `:${port}`)
      .replaceAll('7500', String(httpPort))
      // No session has the id of an example.
      .replace(/^holdfast end-session [\da-f]{8} .*\n/gm, '')
  const script = chosen
    .map(({ heading, commands }) => `lose_machines ${lost[heading] ?? ''}\n${here(commands)}`)
    .join('\necho "== done"\n')
  const environment = {
    PATH: process.env['PATH'],
    NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'],
    UNIT: here(read('examples/deploy/holdfast@.service')),
    COMMAND: pathOf('../cli/src/main.ts'),
    NODE: process.execPath,
    HOLDFAST_CLIENT_SETTINGS: join(root, 'etc', 'client.env'),
    PORT: String(port),
    ROOT: root,
  }
  const prelude = pathOf('test/one-machine.sh')
  const shell = spawn('bash', ['-e', '-c', `. ${prelude}\n${script}`], { env: environment })
  let said = ''
  for (const stream of [shell.stdout, shell.stderr]) {
    stream.on('data', (chunk: Buffer) => {
      said += chunk.toString('utf8')
    })
  }
  onTestFinished(() => {
    shell.kill()
  })
  const [code] = await once(shell, 'close')
  expect(code, said).toBe(0)
  const parts = said.split('== done')
  expect(parts).toHaveLength(chosen.length)
  rmSync(root, { recursive: true, force: true })
  return Object.fromEntries(chosen.map(({ heading }, index) => [heading, parts[index]]))
}

/** Every address of 127.0.0.0/8 is this machine on Linux, and nowhere else. */
test.runIf(process.platform === 'linux')(
  'the commands of the pages do what they say, from the first node to the loss of most disks',
  async () => {
    const parts = await follow(sections.filter((section) => !isAlone(section)))
    expect(parts['Three machines']).toMatch(/^n3#\d+ .* member/m)
    expect(parts['Three machines']).toContain('the lock is mine')
    expect(parts['Add a node']).toMatch(/^n4#\d+ .* member/m)
    expect(parts['Remove a node']).not.toMatch(/^n4(#\d+)? .* wss:/m)
    expect(parts['Move a node']).toMatch(/^n2#\d+ .*127\.0\.0\.12:/m)
    expect(parts['When most disks are lost']).toMatch(/^n1#\d+ .*\nn3#\d+ /m)
    expect(parts['Choose the voters']).toMatch(/at most 3 nodes vote; ties go to n1/)
    expect(parts['Change the timing']).toContain('all nodes use the timing wan')
    expect(parts['Renew a certificate']).toContain('has read its certificates again')
  },
)

test.runIf(process.platform === 'linux')('the commands for one machine give a lock', async () => {
  expect((await follow(sections.filter(isAlone)))['One machine']).toContain('the lock is mine')
})

interface Variable {
  readonly name: string
  readonly value?: string
}

interface StatefulSet {
  readonly spec: {
    readonly template: {
      readonly spec: {
        readonly enableServiceLinks: boolean
        readonly containers: readonly { readonly env: readonly Variable[] }[]
      }
    }
  }
}

const tokens = {
  HOLDFAST_PEER_TOKEN: 'a-token-for-the-nodes',
  HOLDFAST_CLIENT_TOKEN: 'a-token-for-the-clients',
}

function settingsOfPod(name: string) {
  const documents = parseAllDocuments(read('examples/deploy/kubernetes.yaml'))
  expect(documents.flatMap(({ errors }) => errors)).toEqual([])
  const objects = documents.map((document) => document.toJS() as StatefulSet & { kind: string })
  expect(objects.map(({ kind }) => kind)).toEqual(['PodDisruptionBudget', 'Service', 'StatefulSet'])
  const pod = objects[2]?.spec.template.spec
  expect(pod?.enableServiceLinks).toBe(false)
  const environment: Record<string, string> = { ...tokens }
  const fields: Record<string, string> = { HOLDFAST_NAME: name, NAMESPACE: 'shop' }
  // Kubernetes fills in only the variables that come earlier in the list.
  for (const { name: key, value = fields[key] ?? '' } of pod?.containers[0]?.env ?? []) {
    environment[key] = value.replace(/\$\((\w+)\)/g, (all, other) => environment[other] ?? all)
  }
  const configuration = readConfiguration({ flags: {}, environment })
  if (!configuration.ok) throw new Error(configuration.faults.join('\n'))
  return configuration.settings
}

test('the pods of Kubernetes shake hands with the certificate that the manifest asks for', async () => {
  const { advertise = '', peers, httpPort } = settingsOfPod('holdfast-0')
  expect(httpPort).toBe(7_500)
  expect(peers.map(({ node }) => node)).toEqual(['holdfast-1', 'holdfast-2'])
  const [, asked = ''] =
    /has the names (.*), with/.exec(read('examples/deploy/kubernetes.yaml')) ?? []
  const names = asked.replaceAll('NAMESPACE', 'shop').split(' and ')
  const pem = execFileSync(
    'openssl',
    [
      ...'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout -'.split(' '),
      ...['-subj', '/CN=holdfast', '-addext', 'extendedKeyUsage=serverAuth,clientAuth'],
      ...['-addext', `subjectAltName=${names.map((name) => `DNS:${name}`).join()}`],
    ],
    { encoding: 'utf8', stdio: 'pipe' },
  )
  const tls = { cert: pem, key: pem, ca: pem }
  await using node = await createNode({ name: 'n1', listen: { port: 0 }, tls })
  const port = Number(new URL(node.address).port)
  for (const address of [advertise, ...peers.map((peer) => peer.address)]) {
    const servername = new URL(address).hostname
    const socket = connect({ ...tls, host: '127.0.0.1', port, servername })
    await once(socket, 'secureConnect').finally(() => socket.destroy())
  }
})

test('the Deployment on a store has no disk, and its node takes its settings', {
  tags: 'slow',
}, () => {
  const text = read('examples/deploy/kubernetes-store.yaml')
  expect(text).not.toMatch(/claim/i)
  const [{ env }] = parse(text).spec.template.spec.initContainers
  const environment = {
    ...Object.fromEntries(env.map(({ name, value = '10.0.0.9' }) => [name, value])),
    HOLDFAST_STORE: 'postgres://shop@db/shop',
    HOLDFAST_CLIENT_TOKEN: tokens.HOLDFAST_CLIENT_TOKEN,
  }
  expect(readConfiguration({ flags: {}, environment })).toMatchObject({
    ok: true,
    settings: { host: '10.0.0.9', port: 7_400 },
  })
})

test.each(['n1', 'n2', 'n3'])(
  '%s takes the settings that Compose gives it',
  { tags: 'slow' },
  (name) => {
    const { services } = parse(read('examples/deploy/compose.yaml'), { merge: true })
    const environment = { ...services[name].environment, ...tokens }
    expect(readConfiguration({ flags: {}, environment })).toMatchObject({
      ok: true,
      settings: { name, advertise: `wss://${name}:7400`, peers: { length: 2 } },
    })
  },
)

test('a node takes the settings of the image', { tags: 'slow' }, () => {
  const [, line = ''] = /^ENV (.*)$/m.exec(read('examples/deploy/Dockerfile')) ?? []
  const environment = Object.fromEntries(line.split(' ').map((pair) => pair.split('=')))
  const settings = readConfiguration({ flags: { name: 'n1' }, environment })
  expect(settings).toMatchObject({ ok: true, settings: { log: 'json' } })
  expect(execFileSync('bash', ['-n', pathOf('test/one-machine.sh')]).toString()).toBe('')
})
