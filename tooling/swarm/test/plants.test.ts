import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { editsOf, mutate } from '../src/plants/plant-bug.ts'
import { plants } from '../src/plants/plants.ts'
import { findSchedule } from '../src/schedules/schedules.ts'

const root = new URL('../../../', import.meta.url)

test.each(plants.map((plant) => [plant.name, plant] as const))(
  'the bug %s still has its place in the sources',
  (_name, plant) => {
    for (const edit of editsOf(plant)) {
      const source = readFileSync(new URL(edit.file, root), 'utf8')
      expect(mutate(source, edit)).not.toBe(source)
    }
  },
)

test('no two bugs have one name', () => {
  expect(new Set(plants.map(({ name }) => name)).size).toBe(plants.length)
})

test('each rule of session failover has a bug whose note begins with it', () => {
  const page = readFileSync(new URL('packages/session/docs/failover.md', root), 'utf8')
  const nodes = page.split('\n## ').find((section) => section.startsWith('The nodes')) ?? ''
  const lettered = [...page.matchAll(/^\| ([A-Z]\d+), /gm)].map(([, rule]) => rule)
  const numbered = [...nodes.matchAll(/^(\d+)\. /gm)].map(([, rule]) => `Rule ${rule}`)
  expect([lettered[0], numbered[0]]).toEqual(['C1', 'Rule 1'])
  const planted = new Set(plants.map(({ note }) => note.split(':')[0]))
  expect([...lettered, ...numbered].filter((rule) => !planted.has(rule))).toEqual([])
})

test('every script that is named exists', () => {
  for (const { schedule } of plants) {
    if (schedule !== undefined) expect(findSchedule(schedule).name).toBe(schedule)
  }
})
