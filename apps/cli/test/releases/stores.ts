/** Each place where a cluster keeps its data: how to start it, and how to copy the data out of it and back in. */
import { execFile } from 'node:child_process'
import { hash } from 'node:crypto'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { promisify } from 'node:util'
import { storeAt } from '@holdfast/node/internal/daemon'
import * as servers from '@holdfast/servers'
import getPort from 'get-port'
import type { Scope } from './scope.ts'

const read = (file: string) => readFileSync(file, 'utf8')

export async function recordIn(url: string) {
  const [store, { signal }] = [await storeAt(url), new AbortController()]
  try {
    return JSON.parse((await store.read('holdfast', signal)).text)
  } finally {
    await store.close()
  }
}

/** At another address or on another server, the data would count as a restored backup, whose tickets are void. */
async function moveHere(url: string): Promise<void> {
  const [store, { signal }] = [await storeAt(url), new AbortController()]
  await store.check('holdfast', signal)
  const { id = '' } = (await store.timeline?.(signal)) ?? {}
  const { stamp, text } = await store.read('holdfast', signal)
  const adopted = text
    .replace(/(?<="timeline":")\w+/, hash('sha256', id).slice(0, 16))
    .replace(/(?<="place":)"[^"]*"/, JSON.stringify(store.place?.() ?? store.description))
  if (adopted !== text) await store.swap('holdfast', stamp, { stamp, text: adopted }, signal)
  await store.close()
}

/** Two nodes need each other's keys. */
async function onStore(url: string, { dump, load }) {
  const flags = [`--store=${url}`, '--outage-ms=6000']
  const newNode = async () => ({ port: await getPort(), flags })
  return {
    url,
    nodes: [await newNode(), await newNode()],
    dump,
    async load(file: string) {
      await load(file)
      await moveHere(url)
    },
  }
}

function inFolder(folder: string, nodes) {
  // Git keeps no sockets.
  const copying = { recursive: true, filter: (path: string) => !path.endsWith('.sock') }
  return {
    nodes,
    dump: (path: string) => cpSync(folder, path, copying),
    load: (path: string) => cpSync(path, folder, copying),
  }
}

const single = (scope: Scope) => async () => {
  const folder = join(scope.newFolder(), 'data')
  return inFolder(folder, [{ port: await getPort(), flags: ['--name=n1', `--data-dir=${folder}`] }])
}

const voters = (scope: Scope) => async () => {
  const [folder, ports] = [scope.newFolder(), [await getPort(), await getPort(), await getPort()]]
  const peers = ports.map((port, at) => `n${at + 1}=ws://127.0.0.1:${port}`)
  const common = [`--peers=${peers}`, '--peer-token=a-token-for-the-nodes']
  const nodes = ports.map((port, at) => ({
    port,
    flags: [`--name=n${at + 1}`, `--data-dir=${folder}/n${at + 1}`, ...common],
  }))
  return inFolder(folder, nodes)
}

const sqlite = (scope: Scope) => () => {
  const path = join(scope.newFolder(), 'holdfast.db')
  return onStore(`sqlite:${path}`, {
    dump(file: string) {
      using database = new DatabaseSync(path)
      database.exec('PRAGMA wal_checkpoint(TRUNCATE)')
      // The record names its file.
      const elsewhere = '/srv'.padEnd(tmpdir().length, '_')
      writeFileSync(file, readFileSync(path, 'latin1').replaceAll(tmpdir(), elsewhere), 'latin1')
    },
    load: (file: string) => cpSync(file, path),
  })
}

async function postgres(scope: Scope) {
  const server = scope.adopt(await servers.startPostgres({ trusts: true }), (one) => one.stop())
  return async (name: string) => {
    await server.sql(`CREATE DATABASE "${name}"`)
    const url = server.urlOf('admin', '', name)
    return onStore(url, {
      async dump(file: string) {
        const dumping = promisify(execFile)(servers.postgresProgram('pg_dump'), ['--inserts', url])
        writeFileSync(file, (await dumping).stdout.replace(/^(SET |--|\\).*\n?|^\n/gm, ''))
      },
      load: (file: string) => server.sql(read(file), url),
    })
  }
}

/** Each cluster has its own prefix on one server. The fixtures have the default prefix. */
async function etcd(scope: Scope) {
  const host = `127.0.0.1:${await getPort()}`
  const server = servers.startEtcd({ cwd: scope.newFolder(), url: `http://${host}` })
  scope.defer(() => server.kill())
  const call = async (path: string, body: object) => {
    const request = { method: 'POST', body: JSON.stringify(body) }
    const answer = await (await fetch(`http://${host}/v3/kv/${path}`, request)).json()
    if (!answer.header) throw new Error(`etcd has refused a ${path}: ${answer.message}`)
    return answer
  }
  await server.until(() => call('range', { key: 'AA==' }))
  return (name: string) =>
    onStore(`etcd://${host}/${name}`, {
      async dump(file: string) {
        const { kvs } = await call('range', { key: btoa(`${name}/`), range_end: btoa(`${name}0`) })
        const keyOf = (key: string) => atob(key).replace(name, 'holdfast')
        const pairs = kvs.map(({ key, value = '' }) => [keyOf(key), atob(value)])
        writeFileSync(file, JSON.stringify(pairs, null, 1))
      },
      load: (file: string) =>
        Promise.all(
          JSON.parse(read(file)).map(([key, value]) =>
            call('put', { key: btoa(key.replace('holdfast', name)), value: btoa(value) }),
          ),
        ),
    })
}

async function kubernetes(scope: Scope) {
  const server = scope.adopt(await servers.KubernetesServer.start(), (one) => one.stop())
  return async (name: string) => {
    const kubectl = (line: string, input?: string) => server.kubectl(`-n ${name} ${line}`, input)
    // If the Role permits only the first Secret, the record itself has the tickets and markers.
    const only = name.includes('one-secret') ? '--resource-name=holdfast' : ''
    kubectl(`create namespace ${name}`)
    kubectl('create serviceaccount holdfast')
    kubectl(`create role holdfast --verb=get,patch,create --resource=secrets ${only}`)
    kubectl(`create rolebinding holdfast --role=holdfast --serviceaccount=${name}:holdfast`)
    const serviceAccountDir = await server.writeServiceAccount(name, 'holdfast')
    const query = new URLSearchParams({ server: server.url, serviceAccountDir })
    return onStore(`kubernetes:?${query}`, {
      dump(file: string) {
        const secrets = JSON.parse(kubectl('get secrets -o json'))
        for (const { metadata } of secrets.items)
          for (const key of ['resourceVersion', 'uid', 'creationTimestamp']) delete metadata[key]
        writeFileSync(file, JSON.stringify(secrets, null, 1))
      },
      load: (file: string) =>
        kubectl('create -f -', read(file).replace(/(?<="namespace": ")[^"]+/g, name)),
    })
  }
}

/** `start` resolves with a function that makes an empty place for one cluster. */
export const STORES = [
  { kind: 'voters', programs: [], start: voters },
  { kind: 'single', programs: [], start: single },
  { kind: 'sqlite', programs: [], start: sqlite },
  { kind: 'postgres', programs: ['initdb'], start: postgres },
  { kind: 'etcd', programs: ['etcd'], start: etcd },
  { kind: 'kubernetes', programs: servers.KUBERNETES_PROGRAMS, start: kubernetes },
]
