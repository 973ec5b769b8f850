// @module-tag extended
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { CHECKOUT } from '../pack/root-package.mjs'
import { missingFor, OTHER_PARTS, type Part } from '../release/other-parts.ts'

const CLIENT = join(CHECKOUT, 'packages/client-go')

test('go get takes the module from a release, as its README says', ({ skip }) => {
  const part = OTHER_PARTS.find(({ name }) => name === 'go') as Part
  skip(missingFor(part).length > 0, 'go is not installed')
  const cwd = mkdtempSync(join(tmpdir(), 'holdfast-go-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  mkdirSync(join(cwd, 'go'))
  part.build(join(cwd, 'go'), '0.9.1')
  const [get = 'false'] = /^GOPROXY=.*/m.exec(readFileSync(join(CLIENT, 'README.md'), 'utf8')) ?? []
  const script = `mkdir shop; cd shop; cp "$0/examples/invoice/main.go" .; go mod init shop
    ${get.replace('/path/to/release', cwd)}
    go build; go mod verify; go mod vendor; ls vendor/*/holdfast/LICENSE; go list -mod=mod -m all`
  const own = { GOMODCACHE: join(cwd, 'cache'), GOFLAGS: '-modcacherw', GOPROXY: 'off' }
  const env = { ...process.env, ...own }
  const output = execFileSync('sh', ['-ec', script, CLIENT], { cwd, env, stdio: 'pipe' })
  expect(output.toString()).toMatch(/\/holdfast v0\.9\.1$/m)
})
