import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { devNull, tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { folder, lacks, run } from './python.ts'

test.skipIf(lacks('ruff'))('ruff finds no fault of form or style (needs ruff)', async () => {
  expect(await run(['ruff', 'format', '--check', '--no-cache'])).toMatch(/already formatted/)
  expect(await run(['ruff', 'check', '--no-cache'])).toMatch(/All checks passed/)
})

test.skipIf(lacks('mypy'))(
  'mypy --strict finds no fault (needs mypy)',
  { tags: 'slow' },
  async () => {
    expect(await run(['mypy', '--strict', '--cache-dir', devNull])).toMatch(/^Success/)
  },
)

test.skipIf(lacks('python3', ['-c', 'import ensurepip']))(
  'pip installs the folder, its archive and a link, with no index (needs python3 and its venv)',
  { tags: 'extended' },
  async () => {
    const home = await mkdtemp(join(tmpdir(), 'holdfast-venv-'))
    onTestFinished(() => rm(home, { recursive: true }))
    const env = {
      PATH: process.env['PATH'],
      PIP_CONFIG_FILE: devNull,
      PIP_NO_INDEX: '1',
      PIP_NO_CACHE_DIR: '1',
      PYTHONDONTWRITEBYTECODE: '1',
    }
    await run(['python3', '-m', 'venv', home])
    const python = (...words: string[]) => run([join(home, 'bin/python'), ...words], env, home)
    const pack = `import holdfast_build; print(holdfast_build.build_sdist(${JSON.stringify(home)}))`
    const archive = (await run(['python3', '-Bc', pack], env, join(folder, 'backend'))).trim()
    for (const source of [[folder], [archive], ['--editable', folder]]) {
      await python('-m', 'pip', 'install', '--force-reinstall', ...source)
      const place = (await python('-c', 'import holdfast; print(*holdfast.__path__)')).trim()
      expect(place.includes('site-packages')).toBe(source.length === 1)
      expect(await readdir(place)).toContain('py.typed')
    }
  },
)
