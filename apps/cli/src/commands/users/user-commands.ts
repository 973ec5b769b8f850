/** The commands that read or change an access file. They need no node. */
import { readPath } from '@holdfast/driver/internal'
import { readVariables } from '@holdfast/primitives/internal'
import type { Command } from 'commander'
import { terminalFor } from '../../access/global-options.ts'
import { usageError } from '../../io/exit-code.ts'
import type { FileRequest, UserFlags } from './users.ts'

interface FileFlags {
  readonly accessFile?: string
  readonly json?: boolean
}

export function addUserCommands(program: Command): void {
  withFile(program.command('add-user'))
    .description('add a user to an access file, and print its token')
    .argument('<name>', 'the name of the user, such as billing')
    .option('--lock <lockspaces...>', "may lock and read there, such as billing 'billing-*'")
    .option('--read <lockspaces...>', "may only read there; '*' stands for all")
    .option('--admin', 'may do everything')
    .option('--sessions <count>', 'may have so many sessions at each node')
    .option('--locks <count>', 'may have so many locks at each node')
    .action(async (name: string, flags: FileFlags & UserFlags) => {
      const { addUser } = await import('./users.ts')
      await addUser(requestOf(flags), name, flags)
    })

  withFile(program.command('add-token'))
    .description('give a user of an access file a further token, and print it')
    .argument('<name>', 'the name of the user')
    .action(async (name: string, flags: FileFlags) => {
      const { addToken } = await import('./users.ts')
      await addToken(requestOf(flags), name)
    })

  withFile(program.command('remove-token'))
    .description('take a token from a user of an access file')
    .argument('<name>', 'the name of the user')
    .argument('<id>', 'the id of the token, as `users` and `sessions` show it')
    .action(async (name: string, id: string, flags: FileFlags) => {
      const { removeToken } = await import('./users.ts')
      await removeToken(requestOf(flags), name, id)
    })

  withFile(program.command('users'))
    .description('check an access file, and show its users with the ids of their tokens')
    .action(async (flags: FileFlags) => {
      const { users } = await import('./users.ts')
      await users(requestOf(flags))
    })
}

function withFile(command: Command): Command {
  return command
    .option('--access-file <file>', 'the file of the users (HOLDFAST_ACCESS_FILE)')
    .option('--json', 'for programs: JSON on both streams')
}

function requestOf(flags: FileFlags): FileRequest {
  const typed = flags.accessFile ?? readVariables(process.env)['HOLDFAST_ACCESS_FILE']
  if (!typed) throw usageError('name the file: give --access-file FILE or HOLDFAST_ACCESS_FILE')
  return { path: readPath(typed), terminal: terminalFor(flags) }
}
