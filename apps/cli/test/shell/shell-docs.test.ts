import { readFile } from 'node:fs/promises'
import { wordsOf, wordsOfEvent } from '@holdfast/lock-engine/internal/script'
import { describe, expect, test } from 'vitest'
import { commands } from '../../src/shell/commands.ts'
import { eventTable } from '../../src/shell/event-syntax.ts'
import { helpText } from '../../src/shell/help.ts'

const page = await readFile(new URL('../../../docs/reference/shell.md', import.meta.url), 'utf8')
const lineWith = (text, ...parts) =>
  text
    .replaceAll(/\n {3,}/g, ' ')
    .split('\n')
    .find((line) => parts.every((part) => line.includes(part)))

describe('the help, to which the page leaves the grammar', () => {
  test.each(commands)('explains $word and each of its words', ({ word, about, fields }) => {
    expect(lineWith(helpText(), word, about)).toBeDefined()
    for (const one of wordsOf(fields)) {
      const form = one.place === undefined ? one.word : one.kind.form
      expect(lineWith(helpText(word), form, one.about), one.word).toBeDefined()
    }
  })

  test('fits 80 columns', () => {
    const lines = [undefined, ...commands.map(({ word }) => word)].flatMap((word) =>
      helpText(word).split('\n'),
    )
    expect(lines.filter((line) => line.length > 80)).toEqual([])
  })

  test('explains each word of each event', () => {
    for (const [kind, event] of Object.entries(eventTable)) {
      for (const { word, about } of wordsOfEvent(event)) {
        expect(lineWith(helpText('expect'), word, `${kind}: ${about}`), word).toBeDefined()
      }
    }
  })
})

describe('the page about the shell', () => {
  test('names every outcome', () => {
    const section = page.slice(page.indexOf('## Events'), page.indexOf('## Scripts'))
    const outcomes = Object.values(eventTable).flatMap((event) => event.outcomes)
    expect(outcomes.filter((outcome) => !section.includes(`\`${outcome}\``))).toEqual([])
  })

  test('lists the JSON keys that the help does not show', () => {
    const lines = commands.flatMap(({ word, fields }) => {
      const keys = wordsOf(fields)
        .filter((one) => one.place !== undefined && one.kind.form.toLowerCase() !== one.word)
        .map((one) => `\`${one.word}\``)
      return keys.length === 0 ? [] : [`- \`${word}\`: ${keys.join(', ')}`]
    })
    expect(page.match(/^- `[\w-]+`: .*$/gm)).toEqual(lines)
  })
})
