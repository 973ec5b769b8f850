import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { renewCertificates } from '../../src/daemon/certificates.ts'
import { folderOfTest } from '../support/folder.ts'

test.skipIf(process.platform === 'win32').each([
  ['is larger than 1 MiB', ['dd', 'if=/dev/zero', 'of=cert', 'bs=1024', 'count=1025']],
  ['is no plain file', ['mkfifo', 'cert']],
])(
  'a running node keeps its certificates when the new one %s',
  async (why, [program, ...words]) => {
    const cwd = await folderOfTest()
    execFileSync(program, words, { cwd, stdio: 'ignore' })
    const [renewTls, write] = [vi.fn(), vi.fn()]
    const path = join(cwd, 'cert')
    await renewCertificates({ renewTls }, { tlsCert: path, tlsKey: path }, { write, event: write })
    expect(renewTls).not.toHaveBeenCalled()
    expect(write.mock.calls).toMatchObject([
      ['error', 'tls-not-renewed', { message: expect.stringContaining(`${path} ${why}`) }],
    ])
  },
)
