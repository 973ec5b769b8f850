import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { root } from './gates.ts'

const PROGRAMS =
  'python3 ruff mypy pytest go staticcheck cc make clang-format cppcheck javac redis-server initdb'.split(
    ' ',
  )
const FILES = ['/usr/include/libdlm.h', join(root, 'node_modules/.cache/debian')]

/** What this machine has for the other languages and the manual. With a new tool, turbo runs the tests that it has skipped before. */
export function findToolchains(): string {
  const folders = (process.env['PATH'] ?? '').split(delimiter)
  const found = PROGRAMS.filter((name) => folders.some((folder) => existsSync(join(folder, name))))
  return [...found, ...FILES.filter((file) => existsSync(file))].join(' ')
}
