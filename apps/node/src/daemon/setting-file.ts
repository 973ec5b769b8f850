import { messageOf, NodeError } from '../options/errors.ts'

/** Reads the file that the setting `key` names. Rejects with `NodeError`. */
export async function readSettingFile(
  key: string,
  path: string,
  read: (path: string) => Promise<string>,
): Promise<string> {
  try {
    return await read(path)
  } catch (cause) {
    const detail = `${key}: the file cannot be read: ${messageOf(cause)}`
    throw new NodeError(detail, { code: 'bad-options', cause })
  }
}
