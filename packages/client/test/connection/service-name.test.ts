import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { serviceName } from '../../src/base/service-name.ts'

const root = mkdtempSync(join(tmpdir(), 'holdfast-names-'))
afterAll(() => rmSync(root, { recursive: true }))
for (const [folder, text] of [
  ['v7', '{ "name": "@shop/billing" }'],
  ['v7/dist', '{ "type": "module" }'],
  ['v7/node_modules/next', '{ "name": "next" }'],
  ['mailer', 'no JSON'],
  ['bom', '\uFEFF{ "name": "stock" }\r\n'],
]) {
  mkdirSync(join(root, folder), { recursive: true })
  writeFileSync(join(root, folder, 'package.json'), text)
}

const pm2 = 'lib/node_modules/pm2/lib/ProcessContainerFork.js'
const inPm2 = (script: string, name: string) => ({ pm_exec_path: join(root, script), name })
const attributes = { OTEL_RESOURCE_ATTRIBUTES: 'a=b, service.name=pay%20roll,c=d' }

test.each([
  ['v7/dist/main.js', {}, 'billing'],
  ['v7/dist/src/main', {}, 'billing'],
  ['v7/dist/index.js', { name: 'not of pm2' }, 'billing'],
  ['v7/bin/www', {}, 'billing'],
  ['v7', {}, 'billing'],
  ['bom/index.js', {}, 'stock'],
  ['', {}, 'billing'],
  ['v7/.next/standalone/server.js', {}, 'billing'],
  ['v7/node_modules/.bin/next', {}, 'billing'],
  ['v7/node_modules/next/dist/server/lib/start-server.js', {}, 'billing'],
  ['v7/dist/apps/orders/main.js', {}, 'orders'],
  ['v7/dist/worker.js', {}, 'billing/worker'],
  ['v7/scripts/backfill.ts', {}, 'backfill'],
  ['mailer/build/index.mjs', {}, 'mailer'],
  [pm2, inPm2('v7/dist/main.js', 'checkout'), 'checkout'],
  [pm2, inPm2('mailer/dist/main.js', 'main'), 'mailer'],
  ['v7/dist/main.js', inPm2('bin/npm', 'npm'), 'billing'],
  ['v7/dist/main.js', { ...attributes, OTEL_SERVICE_NAME: 'ledger' }, 'ledger'],
  ['v7/dist/main.js', { ...attributes, OTEL_SERVICE_NAME: '' }, 'pay roll'],
])('the name of %s, case %#', (script, env, name) => {
  const argv = script === '' ? ['node'] : ['node', join(root, script)]
  expect(serviceName({ argv, env, cwd: () => join(root, 'v7') })).toBe(name)
})
