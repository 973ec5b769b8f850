import { expect, test } from 'vitest'
import { createProgram } from '../../src/index.ts'

test('with `json`, createProgram returns the whole command at once', () => {
  const { commands } = createProgram({ json: false, command: '', onExitCode: () => undefined })
  const { options } = commands.find((command) => command.name() === 'node')
  expect(options.map(({ long }) => long)).toContain('--data-dir')
})
