import { once } from 'node:events'
import { readdir, readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readUsers } from '../../src/rights/access-file.ts'
import { accessFileAt } from '../../src/rights/edit-file.ts'
import { tokenIdOf } from '../../src/rights/users.ts'
import { folderOfTest } from '../support/folder.ts'

const secret = 'a-secret-of-many-letters'
const fileWith = (second: string): string =>
  `{ "users": [\n{ "name": "a", "tokens": ["${secret}"] },\n${second}\n] }`

test.for([
  [`{ "name": "b", "tokens": [${secret}] }`, 'is no JSON at line 3'],
  [`"${secret}"`, 'line 3: users[1] must be an object'],
  [`{ "name": "b", "tokens": [], "${secret}": 1 }`, 'line 3: a key is unknown'],
  [`{ "name": "b", "tokens": "${secret}" }`, 'line 3: users[1].tokens must be a list'],
  [`{ "name": "b", "tokens": ["${secret}"] }`, 'line 3: users[1].tokens[0] is a token of users[0]'],
  ['{ "name": "b", "tokens": ["short"] }', 'line 3: users[1].tokens[0] must be a text of 16'],
  ['{ "name": "a", "tokens": [] }', 'line 3: users[1].name is that of an earlier user'],
  ['{ "tokens": [] }', 'line 3: users[1].name is missing'],
  ['{ "name": "b", "tokens": [], "admin": "false" }', 'line 3: users[1].admin must be true or'],
  [
    '{ "name": "b", "tokens": [], "admin": false,\n"admin": true }',
    'line 4: the key "admin" is given',
  ],
  [
    '{ "name": "b", "tokens": [], "lock": ["caf\ufffd"] }',
    'line 3: users[1].lock[0] must be a text',
  ],
  ['{ "name": "b", "tokens": [], "quota": { "lock": 1 } }', 'did you mean locks?'],
  ['{ "name": "b", "tokens": [], "quota": { "locks": 1.5 } }', 'must be a whole number'],
  ['{ "name": "b", "tokens": [], "quota": { "locks": 10.000 } }', 'may mean 10 or 10000'],
  ...['billing, billing-*', 'a,b-*', "'a'", 'a\\nb', 'a\u200b', `$\{TEAM}-*`].map((text) => [
    `{ "name": "b", "tokens": [], "read": ["x", "${text}"] }`,
    'line 3: users[1].read[1] ',
  ]),
  ...[
    `$\{HOLDFAST_OPS_TOKEN}`,
    `$\{OPS_TOKEN:-none}x`,
    '$HOLDFAST_OPS_TOKEN',
    '$(cat</etc/token)',
    '{{.Values.opsToken}}',
    '%HOLDFAST_OPS_TOKEN%',
    '<your-token-goes-here>',
    '__HOLDFAST_TOKEN__',
    'op://vault/holdfast/ops',
    'CHANGE_ME_BEFORE_USE',
  ].map((token) => [
    `{ "name": "b", "tokens": ["${token}"] }`,
    'line 3: users[1].tokens[0] looks like a template',
  ]),
  ['{ "name": "b", "tokens": [], "__proto__": { "admin": true } }', 'line 3: '],
])('%s is refused with its line, and without a token', ([second, words]) => {
  const read = () => readUsers({ name: 'f', text: fileWith(second) })
  expect(read).toThrow(words)
  expect(read).not.toThrow(secret)
})

test.each([
  'eu|billing',
  'a;b',
  'billing billing-*',
  'billing-?',
  'app-$ENV',
  'cn=a,ou=b',
  '$SYS',
  '{tenant}',
])('the lockspace %s opens as before, with a warning', async (name) => {
  const warned = once(process, 'warning')
  const text = fileWith(
    `{ "name": "b", "tokens": ["changeme-0123456789abcdef"], "lock": ["${name}"] }`,
  )
  expect(readUsers({ name: 'f', text })[1].lock).toEqual([name])
  expect((await warned)[0].message).toContain('line 3: users[1].lock[0] is taken as')
})

test('a name may have any letters, and a number may stand in quotes', () => {
  const text = fileWith('{ "name": "büro-経理", "tokens": [], "quota": { "locks": "50" } }')
  expect(readUsers({ name: 'f', text })[1]).toMatchObject({
    name: 'büro-経理',
    quota: { locks: 50 },
  })
})

test.for(['', ',', ' // first', ', // first', ' /* first */,'])(
  'a new user and a new token leave the text "%s" in the file',
  async (rest) => {
    const path = join(await folderOfTest(), 'access.json')
    await writeFile(path, `// ours\n{ "users": [\n  { "name": "a", "tokens": [] }${rest}\n] }\n`)
    const { token } = await accessFileAt(path).addUser({ name: 'b', lock: ['x  y'] })
    const further = await accessFileAt(path).addToken('b')
    const text = await readFile(path, 'utf8')
    expect(text).toMatch(rest.includes('first') ? /^\/\/ ours.*first/s : /^\/\/ ours/)
    expect(readUsers({ name: path, text })).toEqual([
      { name: 'a', tokens: [] },
      { name: 'b', tokens: [token, further.token], lock: ['x  y'] },
    ])
  },
)

test('a new file is for its owner only, and a refused change leaves nothing', async () => {
  const folder = await folderOfTest()
  const path = join(folder, 'access.json')
  await accessFileAt(path).addUser({ name: 'a', admin: true })
  const before = await readFile(path, 'utf8')
  await expect(accessFileAt(path).addUser({ name: 'a' })).rejects.toThrow('has a user a already')
  await expect(accessFileAt(path).addUser({ name: 'a b' })).rejects.toThrow(/^name must be/)
  await expect(accessFileAt(path).addToken('b')).rejects.toThrow('has no user b')
  expect([await readdir(folder), await readFile(path, 'utf8')]).toEqual([['access.json'], before])
  if (process.platform !== 'win32') expect((await stat(path)).mode & 0o777).toBe(0o600)
})

test('odd values that mean what they say still open', () => {
  const entry = `"lock": ["a\\u002cb", "my app", "$sys"], "quota": { "locks": 1e4, "sessions": 10.0 }`
  const text = fileWith(`{ "name": "b", "tokens": ["$2b$10$N9qo8u{LO}ickgx2%"], ${entry} }`)
  expect(readUsers({ name: 'f', text })[1]).toMatchObject({
    lock: ['a,b', 'my app', '$sys'],
    quota: { locks: 10_000, sessions: 10 },
  })
})

test('with an escape, each refused name opens', () => {
  const written = ['a\\u002c b', '\\u0024{X}', '\\u0027a\\u0027', 'a\\u000ab', 'a\\u200bb']
  const text = fileWith(`{ "name": "b", "tokens": [], "lock": ["${written.join('", "')}"] }`)
  const names = ['a, b', `$\{X}`, "'a'", 'a\nb', 'a\u200bb']
  expect(readUsers({ name: 'f', text })[1].lock).toEqual(names)
})

test('a file with the most tokens opens, with ten lockspaces and a quota for each user', () => {
  const users = Array.from({ length: 2_000 }, (_, at) => ({
    name: `team-${at}`,
    tokens: [`${secret}-${at}`],
    lock: Array.from({ length: 10 }, (_, one) => `team-${at}-service-${one}-*`),
    quota: { sessions: 50, locks: 10_000 },
  }))
  expect(readUsers({ name: 'f', text: JSON.stringify({ users }, null, 4) })).toEqual(users)
})

test.for([
  ['A, B', '[B]', '[A]'],
  ['A, B,', '[B,]', '[A, ]'],
  ['A /* a, */, B', '[ /* a, */B]', '[A /* a, */]'],
  ['A, // a,\nB // b,\n', '[// a,\nB // b,\n]', '[A// a,\n // b,\n]'],
])('a token leaves the list %j, and the comments stay', async ([list, ...rests]) => {
  const path = join(await folderOfTest(), 'access.json')
  const tokens = { A: `${secret}-1`, B: `${secret}-2` }
  const textWith = (items) =>
    `{ "users": [{ "name": "a", "tokens": ${items.replace(/[AB]/g, (one) => `"${tokens[one]}"`)} }] }`
  const ids = Object.values(tokens).map(tokenIdOf)
  for (const [at, id] of ids.entries()) {
    await writeFile(path, textWith(`[${list}]`))
    expect(await accessFileAt(path).removeToken('a', id)).toEqual([ids[1 - at]])
    expect(await readFile(path, 'utf8')).toBe(textWith(rests[at]))
    expect(await accessFileAt(path).removeToken('a', ids[1 - at])).toEqual([])
  }
})
