import { expect, test } from 'vitest'
import { createProgram } from '../../src/program.ts'
import { holdfast } from '../support/in-process.ts'

const program = await createProgram({ command: '', onExitCode: () => undefined })
const names = program
  .createHelp()
  .visibleCommands(program)
  .map((command) => command.name())

test('the help has each command on one line of a group, everyday ones first', async () => {
  const { stdout } = await holdfast('--help')
  const [, , , ...groups] = stdout.split('\n\n').slice(0, -1)
  expect(groups[0]).toMatch(/^Use locks:\n {2}run /)
  expect(stdout).not.toContain('Commands:')
  const lines = groups.flatMap((group) => group.split('\n').slice(1))
  expect(lines.map((line) => line.split(' ')[2])).toEqual(names)
})

test.each(names)('the help of %s fits 80 columns, and has no old name', async (name) => {
  const { stdout } = await holdfast(...(name === 'help' ? [] : [name]), '--help')
  expect(stdout).toContain('Usage: holdfast')
  expect(stdout.split('\n').filter((line) => line.length > 80)).toEqual([])
  expect(stdout).not.toMatch(/found-anew|\bstory|--(why|leave-ms|alone-ms|spare)/)
})
