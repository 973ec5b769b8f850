/** Clients run as the teams of a shared cluster do: as a user who may lock in one lockspace, and read no other. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

export const LOCKSPACE = 'nemesis'

/** Returns the path of the file. */
export function writeAccessFile(folder: string, token: string): string {
  const path = join(folder, 'access.json')
  const users = [{ name: 'team', tokens: [token], lock: [LOCKSPACE] }]
  writeFileSync(path, JSON.stringify({ users }), { mode: 0o600 })
  return path
}
