import { expect, test } from 'vitest'
import { billing, dashboard, payroll, startTeams, tokenOf } from './teams.ts'

test('metrics name only the lockspaces that the token of the request may read', async () => {
  const { node, as } = await startTeams([billing, payroll, dashboard], { http: {} })
  await (await as('billing')).lockspace('billing').acquire('a')
  await (await as('payroll')).lockspace('payroll').acquire('a')
  const namedFor = async (name) => {
    const headers = name === undefined ? {} : { authorization: `Bearer ${tokenOf(name)}` }
    const text = await (await fetch(`${node.httpAddress}/metrics`, { headers })).text()
    return [...new Set(text.match(/(?<=lockspace=")\w+/g))].sort()
  }
  const users = [undefined, 'dashboard', 'stranger', 'billing', 'root']
  const all = ['billing', 'payroll']
  expect(await Promise.all(users.map(namedFor))).toEqual([[], all, [], ['billing'], all])
})

test('the pages of a search do not tell whether a hidden name exists', async () => {
  const { as } = await startTeams([billing, payroll])
  const [spy, victim] = [await as('billing'), await as('payroll')]
  for (const name of ['raise/ann', 'raise/bob']) await victim.lockspace('payroll').acquire(name)
  for (const name of ['raise/own', 'other']) await spy.lockspace('billing').acquire(name)
  const { home } = (await spy.lockspace('billing').acquire('own')).handle
  const firstPage = async (search) => {
    const query = { kind: 'query', what: 'locks', scope: 'cluster', limit: 1 }
    const { locks, next } = await home.ask({ ...query, filter: { search } })
    return [locks.length, next === undefined]
  }
  expect(await firstPage('payroll/raise')).toEqual(await firstPage('payroll/nothing'))
  const found = await Array.fromAsync(spy.locks({ filter: { search: 'raise' } }))
  expect(found.map(({ resource }) => resource.name)).toEqual(['raise/own'])
})
