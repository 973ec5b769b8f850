/** `fileIdentity` on the real file system. */
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import * as fs from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { pathToFileURL } from 'node:url'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { fileIdentity, fileLocks } from '../../src/files/index.ts'
import { testCluster } from '../../src/testing/index.ts'

const write = { mode: 'write' } as const
let [cluster, files, folder, path] = []
beforeEach(async () => {
  cluster = await testCluster()
  files = fileLocks(cluster)
  folder = await fs.mkdtemp(join(await fs.realpath(tmpdir()), 'holdfast-'))
  path = join(folder, 'data')
  await fs.writeFile(path, '')
})
afterEach(async () => {
  await cluster.close()
  await fs.rm(folder, { recursive: true })
})

test('a path, a descriptor and a handle have the name of earlier releases, whatever happens to the file', async () => {
  await using handle = await fs.open(path, 'r+')
  const name = `inode-${(await fs.stat(path, { bigint: true })).ino}`
  const namesOf = (at) => Promise.all([at, pathToFileURL(at), handle, handle.fd].map(fileIdentity))
  expect(await namesOf(path)).toEqual([name, name, name, name])
  await handle.write('more')
  await fs.chmod(path, 0o400)
  await fs.utimes(path, 1, 1)
  await fs.rename(path, `${path}.1`)
  expect(await namesOf(`${path}.1`)).toEqual([name, name, name, name])
  await fs.rm(`${path}.1`)
  expect(await fileIdentity(handle.fd)).toBe(name)
  await expect(fileIdentity(2 ** 30)).rejects.toMatchObject({ code: 'EBADF' })
})

/** The descriptors of this process in the folder of the test. */
function pins() {
  const target = (one) => {
    try {
      return readlinkSync(`/proc/self/fd/${one}`)
    } catch {
      return ''
    }
  }
  return readdirSync('/proc/self/fd').filter((one) => target(one).startsWith(folder)).length
}

describe.runIf(process.platform === 'linux')('on Linux', () => {
  const byHandle = (pick) => async () => {
    await using handle = await fs.open(path)
    return await files.open(await fileIdentity(pick(handle)))
  }

  test.each([
    ['a path', async () => files.open(await fileIdentity(path))],
    ['a handle that is closed later', byHandle((handle) => handle)],
    ['a descriptor that is closed later', byHandle((handle) => handle.fd)],
    ['`openAlso`', async () => (await files.open('other')).openAlso(await fileIdentity(path))],
  ])('a new file is free after a removed one was locked by %s', async (_, open) => {
    const removed = await open()
    await removed.lock(write)
    await fs.rm(path)
    for (let count = 0; count < 10; count += 1) {
      await fs.writeFile(`${path}-${count}`, '')
      await using fresh = await files.open(await fileIdentity(`${path}-${count}`))
      expect(await fresh.tryLock(write)).toBeDefined()
    }
    // Some file systems reuse no inode, so the test also looks at the cause.
    expect(pins()).toBe(1)
    await Promise.all([removed.close(), removed.close()])
    expect(pins()).toBe(0)
  })

  test('a file that is gone, replaced or a pipe can be locked', async () => {
    execFileSync('mkfifo', [`${path}.pipe`])
    await using pipe = await files.open(await fileIdentity(`${path}.pipe`))
    const name = await fileIdentity(path)
    await fs.rename(path, `${path}.old`)
    await using gone = await files.open(name)
    await fs.writeFile(path, '')
    await using replaced = await files.open(name)
    await Promise.all([pipe, gone, replaced].map((file) => file.lock({ mode: 'read' })))
    expect(pins()).toBe(1)
  })

  test('`close` leaves the locks that this process has from the kernel', async () => {
    using database = new DatabaseSync(path)
    database.exec('begin exclusive')
    const name = await fileIdentity(path)
    await (await files.open(name)).close()
    expect(readFileSync('/proc/locks', 'utf8')).toContain(`:${name.replace('inode-', '')} `)
  })

  test('files that nobody closes use a limited number of descriptors, and only while they hold or are used', async () => {
    setFlagsFromString('--expose-gc')
    const collect = runInNewContext('gc')
    const name = await fileIdentity(path)
    await (await files.open(name)).lock(write)
    const idle = await Promise.all(Array.from({ length: 600 }, () => files.open(name)))
    expect(pins()).toBe(500)
    idle.length = 0
    await expect.poll(() => collect() ?? pins()).toBe(1)
  })
})
