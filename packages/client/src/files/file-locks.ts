import { isShape, option, worded } from '@holdfast/primitives'
import { assertOptions } from '../base/check-options.ts'
import type { Name } from '../base/name.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { OpenFile } from './open-file.ts'
import { OwnedFile } from './owned-file.ts'

/** The locks on a set of files. */
export interface FileLocks {
  /**
   * Makes a new owner of locks on the file of that name, 1 to 255 bytes. Touches no file, and sends no message.
   * `fileIdentity` gives a name that is the same for all paths to a file.
   */
  open(name: Name, options?: OpenFileOptions): Promise<OpenFile>
}

/** Where the locks of the files are. */
export interface FileLocksOptions {
  /** The lockspace, for example one for each file system. Default `files`. */
  readonly lockspace?: string
}

/** How operators see an open file. */
export interface OpenFileOptions {
  /** The label of all its locks, 1 to 64 characters. */
  readonly label?: string
}

const isLocksOptions = isShape<FileLocksOptions>({}, { lockspace: option.text })
const isLabel = worded<string>(
  'a text of 1 to 64 characters',
  (value) => typeof value === 'string' && value.length > 0 && value.length <= 64,
)
const isOpenOptions = isShape<OpenFileOptions>({}, { label: isLabel })

/** Gives access to byte-range locks with the rules of `fcntl`. Throws `TypeError` for a wrong option. */
export function fileLocks(cluster: Cluster, options: FileLocksOptions = {}): FileLocks {
  assertOptions(isLocksOptions, options, 'fileLocks')
  const { lockspace: space = 'files' } = options
  return {
    async open(name, given = {}) {
      assertOptions(isOpenOptions, given, '`open`')
      return new OwnedFile({ cluster, space, name, label: given.label })
    },
  }
}
