/** Reads the files of a pod's service account, which the kubelet replaces while the pod runs. */
import { join } from 'node:path'
import { StoreSetupError } from '@holdfast/store'
import { certificateIn, followFiles, readSmallFile } from '@holdfast/store/internal'

export interface ServiceAccount {
  token(): Promise<string>
  /** The certificate authorities of the API server, in PEM form. */
  ca(): Promise<string>
}

/** Throws `StoreSetupError` for an invalid file. Each call of a method reads its file again. */
export function serviceAccountAt(folder: string): ServiceAccount {
  const follow = (
    name: string,
    check: (text: string, path: string) => void,
  ): (() => Promise<string>) =>
    followFiles((read) => {
      const path = join(folder, name)
      const text = String(read(path)).trim()
      check(text, path)
      return text
    }, readBytes)
  return { token: follow('token', checkToken), ca: follow('ca.crt', certificateIn) }
}

export function readNamespace(folder: string): string {
  return String(readBytes(join(folder, 'namespace'))).trim()
}

function checkToken(token: string, path: string): void {
  if (/^[!-~]+$/.test(token)) return
  throw new StoreSetupError(`${path} has no token: mount that of a service account there`)
}

function readBytes(path: string): Buffer {
  try {
    return readSmallFile(path, true)
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    const advice =
      code === 'EACCES'
        ? "set fsGroup in the pod's securityContext"
        : 'set automountServiceAccountToken: true for the pod'
    throw new StoreSetupError(`${path} cannot be read (${code ?? message}): ${advice}`, { cause })
  }
}
