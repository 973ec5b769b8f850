/**
 * Reads the first page of a file, which may be an application's database, without closing a descriptor.
 * Closing any descriptor releases all of this process's POSIX locks on the file, so other processes could
 * corrupt a database that another SQLite library has open here.
 */
import { execFileSync } from 'node:child_process'
import { type BigIntStats, closeSync, existsSync, fstatSync, openSync, readSync } from 'node:fs'
import { isMainThread, workerData } from 'node:worker_threads'

/** The largest page of SQLite. */
const LENGTH = 65_536
const PROGRAM = `const fs = require('node:fs'), page = Buffer.alloc(${LENGTH})
process.stdout.write(page.subarray(0, fs.readSync(fs.openSync(process.argv[1]), page)))`

/** One descriptor for each file. Each stays open until its file is deleted. */
const descriptors = new Map<string, number>()
let lastOfChild: { readonly state: string; readonly page: Buffer } | undefined

export function firstPage(file: string, stats: BigIntStats): Buffer {
  // `embed` starts its thread with `trackUnmanagedFds: false`.
  if (!isMainThread && workerData?.holdfastKeepsDescriptors !== true)
    return throughChild(file, stats)
  const page = Buffer.alloc(LENGTH)
  const descriptor = descriptors.get(identityOf(stats)) ?? open(file)
  return page.subarray(0, readSync(descriptor, page, 0, LENGTH, 0))
}

export function identityOf({ dev, ino }: BigIntStats): string {
  return `${dev}:${ino}`
}

function open(file: string): number {
  for (const [identity, descriptor] of descriptors) {
    if (fstatSync(descriptor).nlink > 0) continue
    descriptors.delete(identity)
    closeSync(descriptor)
  }
  const descriptor = openSync(file, 'r')
  descriptors.set(identityOf(fstatSync(descriptor, { bigint: true })), descriptor)
  return descriptor
}

/** Node.js closes the descriptors of a worker thread at its end. A child process has locks of its own. */
function throughChild(file: string, stats: BigIntStats): Buffer {
  const state = [identityOf(stats), stats.birthtimeNs, stats.size, existsSync(`${file}-wal`)].join()
  if (lastOfChild?.state === state) return lastOfChild.page
  const env = { ...process.env, NODE_OPTIONS: '', ELECTRON_RUN_AS_NODE: '1' }
  const page = execFileSync(process.execPath, ['-e', PROGRAM, file], { env, stdio: 'pipe' })
  lastOfChild = { state, page }
  return page
}
