// The code of from-proper-lockfile.md, each call in both forms. It needs: npm install proper-lockfile
import { realpath } from 'node:fs/promises'
import type { Cluster } from 'holdfast'
import { requestAll } from 'holdfast/recipes'
import lockfile from 'proper-lockfile'
import type { Work } from './any-lock.ts'

export const withLockfile = (path: string) => ({
  async run(edit: Work) {
    const release = await lockfile.lock(path, { retries: { retries: 10, minTimeout: 100 } })
    try {
      await edit()
    } finally {
      await release()
    }
  },

  async tryOnce() {
    const release = await lockfile.lock(path).catch((error) => {
      if (error.code !== 'ELOCKED') throw error
    })
    return release
  },

  async wait() {
    const retries = { retries: 5, minTimeout: 100, maxTimeout: 100 }
    const release = await lockfile.lock(path, { retries })
    return release
  },

  async isLocked() {
    const isLocked = await lockfile.check(path)
    return isLocked
  },

  async hear(edit: Work) {
    const lost = new AbortController()
    const release = await lockfile.lock(path, { onCompromised: (error) => lost.abort(error) })
    try {
      await edit(lost.signal)
      lost.signal.throwIfAborted()
    } finally {
      if (!lost.signal.aborted) await release()
    }
  },

  async several(other: string, merge: Work) {
    const releases = []
    try {
      for (const one of [path, other].sort()) releases.push(await lockfile.lock(one))
      await merge()
    } finally {
      for (const release of releases) await release()
    }
  },
})

export async function withHoldfast(cluster: Cluster, path: string) {
  const files = cluster.lockspace('paths')
  const name = await realpath(path)
  return {
    async run(edit: Work) {
      await files.request(name, (lock) => edit(lock.signal))
    },

    async tryOnce() {
      const lock = await files.tryAcquire(name)
      return lock
    },

    async wait() {
      const lock = await files.acquire(name, { timeoutMs: 500 })
      return lock
    },

    async isLocked() {
      const isLocked = (await files.whoHas(name)) !== undefined
      return isLocked
    },

    async several(other: string, merge: Work) {
      await requestAll(files, [name, await realpath(other)], ({ signal }) => merge(signal))
    },

    async both(edit: Work) {
      await files.request(name, async (lock) => {
        const release = await lockfile.lock(path, { retries: { retries: 10, minTimeout: 100 } })
        await edit(lock.signal).finally(release)
      })
    },
  }
}
