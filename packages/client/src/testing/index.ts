/**
 * Real locks for unit tests.
 *
 *     await using cluster = await testCluster()
 *     await cluster.makeBusy('orders', 'order/42')
 *     await expect(bill(cluster, 42)).rejects.toThrow(LockTimeoutError)
 */

export type { BusyOptions, TestCluster, TestProgramOptions } from './test-cluster.ts'
export { testCluster } from './test-cluster.ts'
