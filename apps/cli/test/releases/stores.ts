/** Each kind of store: how to start it, and how to copy a cluster's data out of it and back in. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { storeAt } from '@holdfast/node/internal/daemon'
import { KUBERNETES_PROGRAMS, KubernetesServer } from '@holdfast/servers'
import { onTestFinished } from 'vitest'
import { newFolder, startEtcdCluster, startPostgres, urlAt } from '../stores/servers.ts'

const read = (file: string) => readFileSync(file, 'utf8')

export async function recordIn(url: string) {
  const [store, { signal }] = [await storeAt(url), new AbortController()]
  try {
    return JSON.parse((await store.read('holdfast', signal)).text)
  } finally {
    await store.close()
  }
}

function sqlite() {
  return (name: string) => {
    const path = join(newFolder(), `${name}.db`)
    return {
      url: `sqlite:${path}`,
      dump(file: string) {
        // Closing moves the write-ahead log into the file.
        using database = new DatabaseSync(path)
        database.exec('PRAGMA wal_checkpoint(TRUNCATE)')
        // The record names its file.
        const text = readFileSync(path, 'latin1').replaceAll(
          tmpdir(),
          '/srv'.padEnd(tmpdir().length, '_'),
        )
        writeFileSync(file, text, 'latin1')
      },
      load: (file: string) => copyFileSync(file, path),
    }
  }
}

async function postgres() {
  const { port, run, sql } = await startPostgres()
  return (name: string) => {
    const url = urlAt(port).replace(/postgres$/, name)
    sql(`CREATE DATABASE "${name}"`)
    return {
      url,
      dump: (file: string) =>
        writeFileSync(
          file,
          run('pg_dump', '--inserts', url).replace(/^(SET |--|\\).*\n?|^\n/gm, ''),
        ),
      load: (file: string) => sql(read(file), url),
    }
  }
}

function etcd() {
  return async () => {
    const { url, call } = await startEtcdCluster(['e1'])
    return {
      url,
      async dump(file: string) {
        const { kvs } = await call('kv/range', { key: 'AA==', range_end: 'AA==' })
        const pairs = kvs.map(({ key, value = '' }) => [atob(key), atob(value)])
        writeFileSync(file, JSON.stringify(pairs, null, 1))
      },
      async load(file: string) {
        for (const [key, value] of JSON.parse(read(file)))
          await call('kv/put', { key: btoa(key), value: btoa(value) })
      },
    }
  }
}

async function kubernetes() {
  const server = await KubernetesServer.start()
  onTestFinished(() => server.stop())
  return async (name: string) => {
    const kubectl = (line: string, input?: string) => server.kubectl(`-n ${name} ${line}`, input)
    kubectl(`create namespace ${name}`)
    kubectl('create serviceaccount holdfast')
    kubectl('create role holdfast --verb=get,patch,create --resource=secrets')
    kubectl(`create rolebinding holdfast --role=holdfast --serviceaccount=${name}:holdfast`)
    const serviceAccountDir = await server.writeServiceAccount(name, 'holdfast')
    return {
      url: `kubernetes:?${new URLSearchParams({ server: server.url, serviceAccountDir })}`,
      dump(file: string) {
        const secrets = JSON.parse(kubectl('get secrets -o json'))
        for (const { metadata } of secrets.items) {
          metadata.resourceVersion = metadata.uid = metadata.creationTimestamp = undefined
        }
        writeFileSync(file, JSON.stringify(secrets, null, 1))
      },
      load: (file: string) => kubectl('create -f -', read(file)),
    }
  }
}

/** `start` resolves with a function that makes an empty place for one cluster. */
export const STORES = [
  { kind: 'sqlite', programs: [], start: sqlite },
  { kind: 'postgres', programs: ['initdb'], start: postgres },
  { kind: 'etcd', programs: ['etcd', 'openssl'], start: etcd },
  { kind: 'kubernetes', programs: KUBERNETES_PROGRAMS, start: kubernetes },
]
