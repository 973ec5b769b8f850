/** The entry point for cluster-wide byte-range file locks with `fcntl` semantics. */
import { isShape, option, worded } from '@holdfast/primitives/internal'
import { checkedOptions } from '../base/check-options.ts'
import { type Name, nameOf } from '../base/name.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { pinInode } from './inode-pins.ts'
import type { OpenFile } from './open-file.ts'
import { OwnedFile } from './owned-file.ts'

/** The locks on a set of files. */
export interface FileLocks {
  /**
   * Makes a new owner of locks on the file of that name, 1 to 255 bytes. Sends no message. `fileIdentity` gives a name
   * that is the same for all paths to a file. On Linux, such a file keeps its inode until `close`, even when it is removed.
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
  const { lockspace: space = 'files' } = checkedOptions(isLocksOptions, options, 'fileLocks')
  nameOf(space)
  return {
    async open(name, given = {}) {
      nameOf(name)
      const { label } = checkedOptions(isOpenOptions, given, '`open`')
      return await withPin(new OwnedFile({ cluster, space, name, label }), name)
    },
  }
}

/** Pins the inode of the file until its locks are gone, and does the same for the further files of its owner. */
async function withPin(file: OpenFile, name: Name): Promise<OpenFile> {
  const unpin = await pinInode(name, file)
  const [close, openAlso] = [file.close.bind(file), file.openAlso.bind(file)]
  let closing: Promise<void> | undefined
  return Object.assign(file, {
    close(): Promise<void> {
      closing ??= close().finally(unpin)
      return closing
    },
    openAlso: async (other: Name) => await withPin(await openAlso(other), other),
  })
}
