// Jest has a `require` of its own, which reads ES modules with `--experimental-vm-modules`.
test('require and import give the same classes', async () => {
  const { LockLostError } = require('@holdfast/client')
  expect(require('@holdfast/node').createNode).toBeInstanceOf(Function)
  expect(LockLostError).toBe((await import('@holdfast/client')).LockLostError)
})
