import { NodeError } from '../options/errors.ts'

/** Reads the file that the setting `key` names. Rejects with `NodeError`. */
export async function readSettingFile(
  key: string,
  path: string,
  read: (path: string) => Promise<string>,
): Promise<string> {
  try {
    return await read(path)
  } catch (cause) {
    const detail = cause instanceof Error ? cause.message : String(cause)
    throw new NodeError(`${key}: the file cannot be read: ${detail}`, {
      code: 'bad-options',
      cause,
    })
  }
}
