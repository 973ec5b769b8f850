import { defineConfig } from 'vitest/config'

export default defineConfig({
  root: new URL('../../..', import.meta.url).pathname,
  test: {
    include: ['tooling/publish/everywhere/*.test.ts'],
    // The files build in one checkout, and their nodes need the processors.
    fileParallelism: false,
    // The registry may be slow.
    testTimeout: 1_200_000,
    hookTimeout: 1_200_000,
  },
})
