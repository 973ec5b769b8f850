/** A directory of PID files, below one that only this user may enter. */
import { randomUUID } from 'node:crypto'
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import type { Directory } from '@holdfast/membership/internal'
import { readSmallFile } from '../files.ts'

const GROUP_AND_OTHERS = 0o077

export class PrivateDirectory implements Directory {
  readonly #path: string | undefined

  /** Without a path, it stays empty. */
  constructor(path: string | undefined) {
    this.#path = path
  }

  names(): readonly string[] {
    return this.at('.', (path) => readdirSync(path)) ?? []
  }

  read(name: string): string | undefined {
    return this.at(name, (path) => String(readSmallFile(path, true)))
  }

  write(name: string, text: string): boolean {
    const draft = `${name}.${randomUUID()}`
    this.create()
    const isWritten = this.at(draft, (path) => {
      writeFileSync(path, text, { mode: 0o600 })
      renameSync(path, join(dirname(path), name))
      return true
    })
    if (!isWritten) this.remove(draft)
    return isWritten === true
  }

  remove(name: string): boolean {
    this.at(name, (path) => rmSync(path, { force: true }))
    return this.#path === undefined || !existsSync(join(this.#path, name))
  }

  create(): void {
    ignoringErrors(() => this.#path && mkdirSync(this.#path, { recursive: true, mode: 0o700 }))
  }

  removeIfEmpty(): void {
    this.at('.', rmdirSync)
  }

  /** Runs the action on the path of that file. `undefined` if it throws, or the directory is unusable. */
  at<Result>(name: string, action: (path: string) => Result): Result | undefined {
    const path = this.#path
    return ignoringErrors(() =>
      path && isPrivate(dirname(path)) ? action(join(path, name)) : undefined,
    )
  }
}

/** Another user may have created the directory first, and could declare a live process dead. */
function isPrivate(directory: string): boolean {
  const found = lstatSync(directory)
  const uid = process.geteuid?.()
  const isOwn = uid === undefined || (found.uid === uid && (found.mode & GROUP_AND_OTHERS) === 0)
  return found.isDirectory() && isOwn
}

export function ignoringErrors<Result>(action: () => Result): Result | undefined {
  try {
    return action()
  } catch {
    return undefined
  }
}
